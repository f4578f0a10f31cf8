{{- define "jumpmq.nodeContainer" -}}
args:
  - jumpmq
  - server
  - --node-name=$(POD_NAME)
resources: {{ toJson .Values.resources }}
volumeMounts:
  - name: data
    mountPath: /var/lib/rabbitmq
lifecycle:
  preStop:
    exec:
      command:
        - sh
        - -c
        # A node that cannot be spared in time is still drained. One that is still starting stops at once.
        - >-
          jumpmq-healthcheck || exit 0;
          jumpmq ctl await_online_quorum_plus_one --timeout {{ sub .Values.terminationGracePeriodSeconds 60 }};
          jumpmq ctl drain
{{- end }}
{{- $name := include "jumpmq.name" . -}}
{{- /* Surplus pods stop together, and the budget covers only evictions. The status counts those still stopping. */ -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $wanted := int $.Values.replicas -}}
{{- $present := max .spec.replicas (dig "status" "replicas" 0 .) -}}
{{- if and (lt $wanted (int .spec.replicas)) (gt (sub $present $wanted) 1) -}}
{{- fail (print "cannot lower replicas from " $present " to " $wanted ": the cluster could lose its quorum. "
    "Remove one node at a time: run 'jumpmq cluster leave' in the last pod, lower replicas by one, "
    "and wait until that pod is gone") -}}
{{- end -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "jumpmq.nodeLabels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # A node may need the others to become ready, so no pod may wait for another's readiness.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "jumpmq.nodeLabels" . | nindent 6 }}
  template:
    {{- $container := include "jumpmq.nodeContainer" . | fromYaml }}
    {{- include "jumpmq.pod" (dict "root" . "labels" "jumpmq.nodeLabels" "container" $container) | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.storage.size }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "jumpmq.nodeLabels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "jumpmq.nodeLabels" . | nindent 4 }}
  ports:
    - name: cluster
      port: 25672
---
{{ include "jumpmq.clientService" (dict "root" . "labels" "jumpmq.nodeLabels" "name" $name) }}
---
{{ include "jumpmq.budget" (dict "root" . "labels" "jumpmq.nodeLabels" "name" $name) }}
