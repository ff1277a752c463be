image:
  # Required. The registry with the "skep/manager" and "skep/worker" images, built from deploy/images.
  registry: ''
  # Default: the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
  # Names of image pull Secrets, for a registry that requires authentication.
  pullSecrets: []

managers:
  # Three managers tolerate one failure, and five tolerate two. Demote a manager before you scale down.
  replicas: 3
  storage:
    # Volume size for the Raft log and snapshots. Write speed depends on the disk's latency, not its size.
    size: 8Gi
    # Default: the cluster's default StorageClass.
    className: ''
  resources:
    requests: { cpu: 250m, memory: 256Mi }
  nodeSelector: {}
  tolerations: []

workers:
  enabled: true
  # Workers run on nodes with these labels. Each node must run a Docker Engine alongside the Kubernetes runtime.
  nodeSelector:
    skep-worker: 'true'
  tolerations: []
  # Path of the Docker Engine socket on the host.
  dockerSocket: /var/run/docker.sock
  # Host directory for the worker's identity and task state, so that a restarted worker is still the same node.
  stateDirectory: /var/lib/skep
  resources:
    requests: { cpu: 100m, memory: 128Mi }

cluster:
  # Address pools for Skep network subnets. They must not overlap the Kubernetes pod or service CIDRs, or your network.
  # Used only when the cluster is created. To change them later, run "swarmctl cluster update".
  addressPools: [10.208.0.0/12]
  # The /14 that Skep's nodes use internally, if pods or machines use the default, 10.196.0.0/14. Used at creation.
  reservedRange: ""

# Joins the workers to a cluster whose managers run elsewhere. The chart then starts no managers.
existingCluster:
  # Manager addresses (host:port). They must be reachable from the host network.
  managerAddresses: []
  # Name of a Secret whose "worker" key contains the output of "swarmctl join-token --quiet worker".
  tokenSecret: ''

# One Redis server for full logs and a longer history. After installing, Helm prints the commands that select it.
redis:
  enabled: false
  image: redis:8
  # Required. Name of a Secret whose "password" key contains the password for Redis.
  passwordSecret: ''
  storage:
    # Volume size for the append-only file, which can grow to several times the archive's size.
    size: 8Gi
    # Default: the cluster's default StorageClass.
    className: ''
  # The archive is held in memory, and is limited to 1 GiB by default.
  resources:
    requests: { cpu: 100m, memory: 1536Mi }

# debug, info, warn or error.
logLevel: info

# For the Prometheus Operator.
monitoring:
  # Create a ServiceMonitor that scrapes managers and workers.
  serviceMonitor: false
  # Create a PrometheusRule with the alerts from deploy/prometheus/rules.yml.
  prometheusRule: false
  # Labels that your Prometheus uses to select these objects, such as "release: prometheus".
  labels: {}
