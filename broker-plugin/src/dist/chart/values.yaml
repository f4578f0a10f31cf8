image:
  # No image is published: build it, and push it to a repository of yours.
  repository: jumpmq
  # Default: the chart's appVersion.
  tag: ""
  # Default: Always for the tag "latest" and tags that end in -SNAPSHOT, otherwise IfNotPresent.
  pullPolicy: ""
  # Names of secrets that may pull it.
  pullSecrets: []

# The number of nodes, 1 to 7. Three tolerate one failure, five tolerate two. Lower it by one at a time.
replicas: 3

# Pods are spread evenly over zones. If that is impossible: ScheduleAnyway, or DoNotSchedule.
zoneSpread: ScheduleAnyway

# The pods' user and group ID. "auto" leaves both to the platform, as OpenShift requires.
userId: 999

# The heap may use half of the memory limit. A node runs at most one event loop for each 256Mi of that limit, however many
# cores its host has.
resources:
  requests:
    cpu: 500m
  limits:
    memory: 2Gi

# Each node's volume. Kubernetes does not let an upgrade change these.
storage:
  size: 10Gi
  # Default: the cluster's default storage class.
  className: ""

# How long a node may take to stop. It waits until the cluster can spare it, except for the last 60 s.
terminationGracePeriodSeconds: 300

# A secret with the keys username, password and cluster-secret. Default: the chart generates one.
existingSecret: ""

# A secret with the keys tls.crt and tls.key. AMQPS and HTTPS then replace AMQP and HTTP.
tlsSecret: ""

# More settings for nodes and routers, in the syntax of rabbitmq.conf. $(NAME) reads a variable of env.
config: ""

# Added to the pods of nodes and routers, in Kubernetes' own format.
podAnnotations: {}
env: []
volumes: []
volumeMounts: []
nodeSelector: {}
tolerations: []

# The services that clients connect to.
service:
  type: ClusterIP
  annotations: {}

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}

routers:
  replicas: 0
  resources:
    requests:
      cpu: 250m
    limits:
      memory: 512Mi
