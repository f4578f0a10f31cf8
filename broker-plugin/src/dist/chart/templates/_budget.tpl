{{/* A budget of one eviction at a time. Its argument is that of jumpmq.clientService. */}}
{{- define "jumpmq.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  labels:
    {{- include .labels .root | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include .labels .root | nindent 6 }}
{{- end }}
