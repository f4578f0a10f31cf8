apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jumpmq.name" . }}
  labels:
    {{- include "jumpmq.labels" . | nindent 4 }}
data:
  10-chart.conf: |
    {{- include "jumpmq.config" . | nindent 4 }}
  # Not in the pods' checksum: adding nodes restarts none.
  20-discovery.conf: |
    cluster_formation.peer_discovery_backend = k8s
    cluster_formation.k8s.hostname_suffix = {{ include "jumpmq.domain" . }}
    cluster_formation.target_cluster_size_hint = {{ .Values.replicas }}
  90-values.conf: {{ toJson .Values.config }}
