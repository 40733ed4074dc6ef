# docs/operate/kubernetes.md explains the chart.

# A parent chart may set `enabled`, for the condition of its dependency.

# Objects are named RELEASE, or RELEASE-ALIAS in a dependency. The name cannot change after the installation.
# With nameOverride, the name is RELEASE-nameOverride.
nameOverride: ""
# Replaces the whole name.
fullnameOverride: ""

# For all objects of the release.
commonLabels: {}
commonAnnotations: {}

# The number of members. Change it with `helm upgrade`: `kubectl scale` removes no member,
# and `kubectl apply` of a rendering deletes the pods before their members are removed.
replicas: 3
# Set it for `helm template | kubectl apply`: an admission policy then rejects fewer replicas until the members are removed.
# It needs Kubernetes 1.30, and permission to create the policy. Leave it off for Argo CD. There, change `replicas` only in Git,
# and sync the whole application: a selective sync and self-healing skip the hook that removes the members.
scaleDownGuard: false

image:
  # Build the image from deploy/Dockerfile, and push it to your registry. Include the registry: global.imageRegistry is ignored.
  repository: concordkv
  # Empty: the appVersion of the chart. Quote a numeric tag, or use --set-string.
  tag: ""
  # sha256:..., which takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # As [{name: registry}]. The values imagePullSecrets and global.imagePullSecrets work, too.
  pullSecrets: []

# For new volumes. 20Gi hold 3.3 GB of data with its test restores, and 50Gi hold 8 GiB.
# The manual says how to enlarge existing ones.
storage:
  size: 20Gi
  # Empty: the default class.
  className: ""

# The resources of each member. The heap gets 40 % of the memory limit. With test restores, 2Gi hold 600,000 keys of 60 bytes.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# Clients and members always use mutual TLS.
tls:
  # helm: a hook generates certificates for ten years. cert-manager: it issues and renews them.
  # existing: you create the secrets.
  source: helm
  # For cert-manager. Empty: the chart creates an authority for this cluster alone.
  issuerRef: {}
  # More DNS names for the certificate of the members.
  dnsNames: []

# Each user gets a secret with a client certificate, and permissions for prefixes of the keyspace default:
#   app:
#     - {access: readwrite, prefix: /app/}
users: {}

backup:
  # s3://BUCKET/PREFIX, or a directory in `volumeMounts` that all members share. Empty: no backups.
  # Before you empty it, run `concord backup unschedule chart`.
  target: ""
  every: 24h
  keep: 7d
  proveEvery: 7d
  # Take the target over from a lost cluster, during the first setup. Later upgrades ignore it.
  # If the target has backups, the setup fails while the cluster is empty: also set bootstrap.restoreFrom.
  adopt: false

bootstrap:
  # auto: `helm install` bootstraps the cluster, but a rendering does not, because it cannot see existing volumes.
  # With `helm template` or Argo CD, set it to true for the first apply only.
  enabled: auto
  # A backup repository that a new cluster starts with.
  restoreFrom: ""

# Settings of the members, by the names of their flags: docs/reference/settings.md.
settings:
  auto-compaction-retention: 1h
  # auto: the data that fits storage.size, at most 8 GiB. `helm upgrade` never lowers it.
  quota-backend-bytes: auto
  # A removed member whose pod stays joins again after this time. It must exceed the duration of a scale-down.
  rejoin-after: 10m
  # JVM options of the members. Those in java-opts also apply to commands under `kubectl exec`.
  # server-java-opts: -Xmx1g

spread:
  # required: each member has a node of its own. preferred: members may share one, as in a trial.
  nodes: required
  # required: a pod waits for a zone with the fewest members.
  zones: preferred

# The members' affinity. A podAntiAffinity replaces spread.nodes.
affinity: {}
# These constraints replace spread.zones. The default labelSelector matches the members.
topologySpreadConstraints: []

podDisruptionBudget:
  enabled: true

# The Service for clients. It also takes nodePort, clusterIP, externalTrafficPolicy, loadBalancerClass and
# loadBalancerSourceRanges. Add an external name to tls.dnsNames.
service:
  type: ClusterIP
  port: 2379
  labels: {}
  annotations: {}

# The service account of the members and the setup, for example for a cloud identity. They get no token for the API server.
serviceAccount:
  create: false
  # Empty: serviceAccountName, or the name of the cluster with `create`.
  name: ""
  annotations: {}

rbac:
  # Hooks that call the API server get a service account and a Role.
  create: true
  # With `create: false`, the existing account of these hooks. Empty: the members' account, or else `default`.
  serviceAccountName: ""

networkPolicy:
  # Only members reach the peer port.
  enabled: true
  # The allowed sources, as in `from` of a NetworkPolicy. Empty: all.
  clientsFrom: []
  # The metrics need no certificate, and show the names and the load of all keyspaces. Empty: only the pods of the release.
  metricsFrom: []

# Both need the Prometheus Operator.
monitoring:
  # It requires networkPolicy.metricsFrom.
  serviceMonitor: false
  alerts: false
  # Labels by which Prometheus selects these objects.
  labels: {}

clusterDomain: cluster.local

# These apply to the members and to the setup, for example for the credentials and keys of backups.
env: []
envFrom: []
volumes: []
volumeMounts: []
serviceAccountName: ""

# These apply to all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# The containers' security context. It is merged into a read-only root file system without capabilities or privilege escalation.
securityContext: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# The resources of each Job. A restore runs there.
jobResources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}
