{{- if not .Values.existingSecret }}
{{- $name := include "jumpmq.name" . }}
{{- $present := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "jumpmq.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and their data needs this password.
    helm.sh/resource-policy: keep
data:
  username: {{ get $present "username" | default (b64enc "admin") | quote }}
  password: {{ get $present "password" | default (randAlphaNum 32 | b64enc) | quote }}
  cluster-secret: {{ get $present "cluster-secret" | default (randAlphaNum 64 | b64enc) | quote }}
{{- end }}
