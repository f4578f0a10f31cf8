# Declares the UDP side of the cluster port, for authors of network policies. It cannot stand beside the TCP port:
# Helm 3 and "kubectl apply" merge ports by number, so an upgrade would replace that one.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "jumpmq.name" . }}-gossip
  labels:
    {{- include "jumpmq.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "jumpmq.labels" . | nindent 4 }}
  ports:
    - name: gossip
      port: 25672
      protocol: UDP
