{{- define "jumpmq.routerContainer" -}}
{{- $contacts := list -}}
{{- range until (min .Values.replicas 3 | int) -}}
{{- $contacts = append $contacts (printf "%s-%d.%s:25672" (include "jumpmq.name" $) . (include "jumpmq.domain" $)) -}}
{{- end -}}
args:
  - jumpmq
  - router
  - --node-name=$(POD_NAME)
  - --set=cluster.host=$(POD_IP)
  - --join={{ join "," $contacts }}
resources: {{ toJson .Values.routers.resources }}
lifecycle:
  preStop:
    exec:
      # SIGTERM closes the clients. The service must drop this pod first, or they would reconnect to it.
      command: [sleep, "5"]
{{- end }}
{{- if .Values.routers.replicas }}
{{- $name := printf "%s-routers" (include "jumpmq.name" .) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- include "jumpmq.routerLabels" . | nindent 4 }}
spec:
  replicas: {{ .Values.routers.replicas }}
  selector:
    matchLabels:
      {{- include "jumpmq.routerLabels" . | nindent 6 }}
  template:
    {{- $container := include "jumpmq.routerContainer" . | fromYaml }}
    {{- include "jumpmq.pod" (dict "root" . "labels" "jumpmq.routerLabels" "container" $container) | nindent 4 }}
---
{{ include "jumpmq.clientService" (dict "root" . "labels" "jumpmq.routerLabels" "name" $name) }}
---
{{ include "jumpmq.budget" (dict "root" . "labels" "jumpmq.routerLabels" "name" $name) }}
{{- end }}
