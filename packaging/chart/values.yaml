# docs/kubernetes.md explains the chart.

# The name of your network. Its profile supplies the health thresholds. Without a name these `options` are preset:
# HEALTHCHECK_INTERVAL 1, HEALTHCHECK_UNSAFE_INTERVAL 12, HEALTHCHECK_MIN_PEER_COUNT 1.
network: ""

# Build it from packaging/container/Containerfile. Empty: conductord with the chart's version as its tag.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []
replicas: 3

# Options of conductord, as its variables without OP_CONDUCTOR_. $(POD_NAME) stands for the member's id.
# They override the profile.
options:
  NODE_RPC: http://127.0.0.1:9545
  EXECUTION_RPC: http://127.0.0.1:8545

# Further variables as Kubernetes writes them, for example from a Secret.
env: []
envFrom: []

# The text of conductord.toml, for plugins and their options.
config: ""

# A Job forms the cluster. Later it only adds new, empty members; it undoes no pause and no removal.
bootstrap: true

storage:
  size: 4Gi
  className: ""

# TLS and token authentication.
locks:
  # The name of a Secret with the keys ca.pem, auth, operator, and ID.pem and ID.key for each member.
  secret: ""
  tlsMode: prefer
  authMode: warn

# The source of a volume with plugin libraries, such as {persistentVolumeClaim: {claimName: plugins, readOnly: true}}.
pluginVolume: {}

# Further volumes of the conductor, for example for health scripts, or for your own profile in /usr/share/conductord/networks.d.
volumes: []
volumeMounts: []

# Containers for op-node and its engine, if they run in the member's pod, and their volumes. They become sidecars,
# so they outlive the conductor while it transfers leadership.
nodeContainers: []
nodeVolumes: []
nodeVolumeClaims: []

# The Service RELEASE-leader leads to the leader, through HAProxy.
leaderService:
  enabled: true
  image: haproxy:3.0
  replicas: 2
  clusterDomain: cluster.local
  # HAProxy also listens on IPv6. That fails on a host without it.
  ipv6: false
  resources:
    requests: {cpu: 50m, memory: 64Mi}

# Both need the Prometheus operator.
prometheusRules: false
podMonitor: false
# Further labels of those two objects. kube-prometheus-stack selects only those with `release: ITS_RELEASE_NAME`.
monitoringLabels: {}

resources:
  requests: {cpu: 500m, memory: 512Mi}

# An engine in nodeContainers gets what the conductor leaves of this time.
terminationGracePeriodSeconds: 120

# For all pods of the release.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# For the members. Without an affinity, they prefer different hosts and zones.
affinity: {}
topologySpreadConstraints: []
