{{/* A service for clients. Its argument has the root and labels of jumpmq.pod, and the service's name. */}}
{{- define "jumpmq.clientService" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  labels:
    {{- include .labels .root | nindent 4 }}
  annotations: {{ toJson .root.Values.service.annotations }}
spec:
  type: {{ .root.Values.service.type }}
  selector:
    {{- include .labels .root | nindent 4 }}
  ports:
    {{- range $name, $port := include "jumpmq.clientPorts" .root | fromYaml }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $name }}
    {{- end }}
{{- end }}
