{{/*
The pod template of nodes and routers. Its argument has:
  root       the chart's context
  labels     the name of the template for the pod's labels
  container  the container's own fields
"helm upgrade --reuse-values" omits values that the installed chart lacked, so those have defaults here too.
*/}}
{{- define "jumpmq.pod" -}}
{{- $values := .root.Values -}}
{{- $tag := $values.image.tag | default .root.Chart.AppVersion -}}
{{- $pullPolicy := ternary "Always" "IfNotPresent" (regexMatch "^latest$|-SNAPSHOT$" $tag) -}}
{{- $user := $values.userId | default 999 -}}
metadata:
  labels:
    {{- include .labels .root | nindent 4 }}
  annotations:
    # Settings are read at startup, so a change must replace the pods.
    checksum/config: {{ print (include "jumpmq.config" .root) $values.config | sha256sum | quote }}
    {{- with $values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  automountServiceAccountToken: false
  # A service named jumpmq would otherwise inject JUMPMQ_ variables.
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
  securityContext:
    runAsNonRoot: true
    {{- if ne (toString $user) "auto" }}
    runAsUser: {{ int $user }}
    runAsGroup: {{ int $user }}
    fsGroup: {{ int $user }}
    {{- end }}
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include .labels .root | nindent 16 }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: {{ $values.zoneSpread | default "ScheduleAnyway" }}
      labelSelector:
        matchLabels:
          {{- include .labels .root | nindent 10 }}
  nodeSelector: {{ toJson $values.nodeSelector }}
  tolerations: {{ toJson $values.tolerations }}
  {{- with $values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ quote . }}
    {{- end }}
  {{- end }}
  containers:
    - name: jumpmq
      image: {{ printf "%s:%s" $values.image.repository $tag | quote }}
      imagePullPolicy: {{ $values.image.pullPolicy | default $pullPolicy }}
      {{- omit .container "volumeMounts" | toYaml | nindent 6 }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        # Empty unless Kubernetes copies this label from the machine to the pod.
        - name: POD_ZONE
          valueFrom:
            fieldRef:
              fieldPath: metadata.labels['topology.kubernetes.io/zone']
        - name: RABBITMQ_DEFAULT_USER_FILE
          value: /etc/jumpmq/secret/username
        - name: RABBITMQ_DEFAULT_PASS_FILE
          value: /etc/jumpmq/secret/password
        {{- with $values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        {{- range $name, $port := include "jumpmq.clientPorts" .root | fromYaml }}
        - name: {{ $name }}
          containerPort: {{ $port }}
        {{- end }}
        - name: metrics
          containerPort: 15692
        # Also UDP: see gossip.yaml.
        - name: cluster
          containerPort: 25672
      # Recovery, and waiting for other pods, take as long as they take. A restart would only begin them again.
      startupProbe:
        httpGet:
          port: metrics
          path: /health/live
        periodSeconds: 2
        failureThreshold: 43200
      livenessProbe:
        httpGet:
          port: metrics
          path: /health/live
        timeoutSeconds: 10
        periodSeconds: 20
        failureThreshold: 6
      readinessProbe:
        httpGet:
          port: metrics
          path: /health/ready
        timeoutSeconds: 5
        periodSeconds: 5
      volumeMounts:
        - name: config
          mountPath: /etc/rabbitmq/conf.d
        - name: secret
          mountPath: /etc/jumpmq/secret
        - name: tmp
          mountPath: /tmp
        {{- if $values.tlsSecret }}
        # Without subPath, so that a renewed certificate reaches the running pod.
        - name: tls
          mountPath: /etc/jumpmq/tls
        {{- end }}
        {{- with concat (.container.volumeMounts | default list) $values.volumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: config
      configMap:
        name: {{ include "jumpmq.name" .root }}
    - name: secret
      secret:
        secretName: {{ include "jumpmq.secretName" .root | quote }}
        defaultMode: 0440
    - name: tmp
      emptyDir: {}
    {{- with $values.tlsSecret }}
    - name: tls
      secret:
        secretName: {{ quote . }}
        defaultMode: 0440
    {{- end }}
    {{- with $values.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
