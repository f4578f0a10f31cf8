{{/* The prefix of all names. The limit leaves room for the suffixes that this chart and Kubernetes append. */}}
{{- define "jumpmq.name" -}}
{{- $name := ternary .Release.Name (printf "%s-jumpmq" .Release.Name) (contains "jumpmq" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,46}$" $name) -}}
{{- fail "the release name must begin with a letter, and have at most 40 characters and no dot" -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* What follows a node's pod name in DNS. The pod's search path supplies the cluster's domain. */}}
{{- define "jumpmq.domain" -}}
{{ include "jumpmq.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "jumpmq.secretName" -}}
{{ .Values.existingSecret | default (include "jumpmq.name" .) }}
{{- end }}

{{- define "jumpmq.labels" -}}
app.kubernetes.io/name: jumpmq
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "jumpmq.nodeLabels" -}}
{{ include "jumpmq.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{- define "jumpmq.routerLabels" -}}
{{ include "jumpmq.labels" . }}
app.kubernetes.io/component: router
{{- end }}

{{/* The ports of clients, by name. */}}
{{- define "jumpmq.clientPorts" -}}
{{- if .Values.tlsSecret -}}
amqps: 5671
https: 15671
{{- else -}}
amqp: 5672
http: 15672
{{- end -}}
{{- end }}

{{/* The settings that nodes and routers share. */}}
{{- define "jumpmq.config" -}}
cluster.secret_file = /etc/jumpmq/secret/cluster-secret
node_tags.az = $(POD_ZONE)
{{- if .Values.tlsSecret }}
listeners.tcp = none
listeners.ssl.default = 5671
ssl_options.certfile = /etc/jumpmq/tls/tls.crt
ssl_options.keyfile = /etc/jumpmq/tls/tls.key
management.ssl.certfile = /etc/jumpmq/tls/tls.crt
management.ssl.keyfile = /etc/jumpmq/tls/tls.key
# For commands that run in the pod.
management.tcp.ip = 127.0.0.1
{{- end }}
{{- end }}
