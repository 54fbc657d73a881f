# The chart's settings. RELEASE stands for the name of the Helm release.

# covey's image is not published. Name your own registry and tag.
image:
  repository: localhost/covey
  tag: latest
  # As in sha256:HEX. It replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# At least 3. It can be lowered once `covey decommission` has retired each pod that will be removed.
# With the autoscaler, it applies only to the first installation.
replicas: 3

# A node derives its memory settings from the limit. The memory request defaults to the limit.
resources:
  requests: {cpu: "1"}
  limits: {memory: 2Gi}

# Each node's volume. Kubernetes refuses changes after the installation.
storage:
  size: 20Gi
  # Empty for the default class.
  className: ""

# The `keyspaces.NAME.*` settings of docs/reference/settings.md. They take effect only when the
# cluster forms; afterwards, use `description`. They are added to the defaults of the port that
# serves the keyspace, unless they name another policy.
keyspaces:
  default:
    policy: linearizable

# The text of a description for `covey apply`, as with `--set-file description=cluster.conf`. Each
# installation, upgrade and rollback applies it after `access.users`, and so undoes other changes to what it
# lists. It removes no user or keyspace. Its secret files are the keys of `access.secret`. If it is
# what switches access control on, it must also list `backup.user` and `monitoring.user`.
description: ""
# Lets the description delete data, or give a port other data. It counts only in the upgrade that
# changes it from false to true.
deleteData: false

# Other settings of docs/reference/settings.md, by section.
settings:
  cluster:
    # Alerts tell clusters apart by this name. It cannot change after the installation.
    name: covey
  runtime:
    # Raise it with the CPU request. Without a CPU limit, covey's default is half of the machine's cores.
    workers: 2
  limits:
    # As with `coveyd --preset=redis`.
    value-bytes: 16777216
  redis:
    # Clients of `redis.port` see a standalone server behind the Service.
    cluster: false

# A new cluster has 16 linearizable databases: the keyspaces default and db1 to db15. To choose others,
# list them in `settings.redis.databases`, or give a keyspace `serves: redis:N`.
redis:
  enabled: true
  # For standalone clients. Redis Cluster clients use this port plus 11000, which is 17379.
  # `settings.redis.cluster-port` chooses another port, or none with 0.
  port: 6379

# To enable one of the next two ports on a running cluster, add its keyspace with `description` or
# `covey keyspace add`. A pod is not ready while one of its ports lacks its keyspace.
memcached:
  enabled: false
  port: 11211
  # A cache by default. Clients can use the Service, or list the pods.
  keyspace: memcached

dynamodb:
  enabled: false
  port: 8000
  # By default linearizable and ordered, with automatic splits.
  keyspace: dynamodb

# RELEASE-client. Clients outside Kubernetes also need an ipBlock in `networkPolicy.clients`.
service:
  # ClusterIP, NodePort or LoadBalancer. Empty leaves it to Kubernetes, whose default is ClusterIP.
  type: ""
  annotations: {}

# Every Secret with a certificate has the keys tls.crt, tls.key and ca.crt.
tls:
  # Without TLS, anyone who can reach a pod can read and write all data and stop the cluster.
  enabled: true
  # The certificate that all nodes share. Empty for RELEASE-node-tls.
  secret: ""
  # `optional` also admits clients that have only a password or an access key.
  clientCertificate: required
  # Whether the metrics, the console and the probes use HTTPS. By default, they follow `enabled`.
  http: null

# While access control is off, each installation or upgrade adds these users and switches it on.
# Afterwards, use `description` or `covey user`. One user must have the role admin.
access:
  users: []
  # - {name: ops, certificate: true, role: admin}
  # - {name: shop, passwordKey: shop, grants: [default=write]}
  # Holds each password under the user's `passwordKey`. Empty for RELEASE-users.
  secret: ""

backup:
  enabled: true
  # The alert CoveyBackupOverdue expects at least one backup a day.
  schedule: "17 3 * * *"
  # The number of backups in a chain: one full backup and the incremental ones after it. At most 50.
  chainLength: 7
  # Backups older than this many valid full backups are deleted. 0 keeps all.
  keepChains: 2
  # A job that is still pending or running after this time fails, so that the next one can start.
  deadlineSeconds: 21600
  rateMbPerSecond: 20
  # The job's client certificate. Empty for RELEASE-backup-tls.
  tlsSecret: ""
  # The certificate's common name. It is added to the first users, unless they list it.
  user: backup
  # A Secret whose entry `key` has at least 16 characters. Backups then include the users'
  # passwords and access keys, encrypted. `user` needs the role admin, and gets it as a first user.
  keySecret: ""
  # A claim to use instead of creating RELEASE-backups.
  existingClaim: ""
  # Needs room for one chain more than `keepChains`.
  storage:
    size: 50Gi
    className: ""
  resources:
    requests: {cpu: 250m, memory: 256Mi}

# Lets the pods of a standby cluster become ready. Set it to false after the promotion.
standby: false

# Continuous backup to S3. It uses `backup.tlsSecret`, `backup.user` and `backup.keySecret`, even
# without `backup.enabled`. The user needs the grant *=admin, and gets it as a first user.
archiver:
  enabled: false
  # Required, as in s3://BUCKET/PREFIX.
  location: ""
  # Required, as in https://s3.eu-west-1.amazonaws.com.
  endpoint: ""
  region: us-east-1
  # Its entry `credentials` is an AWS credentials file, and can change without a restart. Empty for
  # RELEASE-s3.
  credentialsSecret: ""
  # An existing ServiceAccount with a web identity, as on EKS. No credentials Secret is needed then.
  serviceAccount: ""
  # A Secret whose entry `ca.crt` verifies the endpoint, instead of the public authorities.
  caSecret: ""
  # A Secret whose entry `key`, of at least 16 characters, encrypts the archive. Keep a copy elsewhere.
  encryptionKeySecret: ""
  # The interval between restore points, and how long they stay restorable.
  every: 10s
  keep: 35d
  rateMbPerSecond: 20
  # Further options of `covey backup`, such as --scan-every=6h.
  extraArgs: []
  # Uploads also use up to 256 MB of ephemeral storage per keyspace.
  resources:
    requests: {cpu: 250m, memory: 512Mi}

# Each posts the changes of a DynamoDB table to a function, as `covey trigger --name NAME`. A name
# has 3 to 40 characters from a-z 0-9 -. Only `table` and `url` are required.
triggers: {}
  # orders:
  #   table: Orders
  #   url: http://orders-function:8080/2015-03-31/functions/function/invocations
  #   # One copy delivers, and the others stand by.
  #   replicas: 2
  #   # Where a new trigger begins: TRIM_HORIZON, LATEST or a time.
  #   start: TRIM_HORIZON
  #   # Receives the records that keep failing. Without it, they are retried for ever.
  #   setAsideTable: failed-records
  #   # Its client certificate. By default RELEASE-trigger-tls.
  #   tlsSecret: ""
  #   # With access control, a Secret whose entry `credentials` is an AWS credentials file.
  #   credentialsSecret: ""
  #   # Secrets for the function: `ca.crt` verifies it, and `headers` has lines such as "Authorization: ...".
  #   caSecret: ""
  #   headersSecret: ""
  #   extraArgs: [--concurrency=4]
  #   resources: {requests: {cpu: 100m, memory: 128Mi}}

monitoring:
  # Creates a PodMonitor and a PrometheusRule, which need the Prometheus Operator.
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}
  interval: 30s
  # covey's alerts cover every cluster that a Prometheus scrapes, so one release with them is enough.
  sharedAlerts: true
  # CoveyNeverBackedUp fires after this time without a first backup.
  firstBackupWithin: 26h
  # Prometheus's client certificate. If it is empty, RELEASE-prometheus-tls is used with `access.users`,
  # with a `description` that names `user`, and with `tls.http: true`.
  tlsSecret: ""
  # The certificate's common name. It is added to the first users, unless they list it.
  user: prometheus

dashboard:
  # Creates a ConfigMap for Grafana's dashboard sidecar.
  enabled: false
  labels: {grafana_dashboard: "1"}

# Limits who can connect to the nodes. Each list holds NetworkPolicy peers; an empty one admits nobody.
networkPolicy:
  enabled: true
  # For the native, Redis, Redis Cluster, Memcached and DynamoDB ports. By default, the pods of this namespace.
  clients:
    - podSelector: {}
  # For the HTTP port.
  monitors:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

rollout:
  # Runs a small pod that replaces outdated nodes when the disruption budget allows it. Without it,
  # a change reaches a node only when you delete its pod.
  enabled: true
  # How long a pod that is told to stop waits for the other members to catch up.
  stopWaitSeconds: 300

upgrade:
  # A version of covey, such as "0.7.0". `helm upgrade` then runs `covey upgrade finish --to VERSION`,
  # after which the nodes cannot be rolled back to an earlier version. The value can stay in place,
  # because it never finishes the upgrade to a later version. Empty finishes nothing.
  finish: ""
  # How long that job waits until all members are up and run the version. Keep Helm's --timeout,
  # which is five minutes by default, at least a minute longer.
  waitSeconds: 240
  # Starts the nodes with --migrate, to open data whose cluster version is below 0.6.0. That cannot
  # be undone, and all nodes must stop first. Set it to false again once they are ready.
  migrate: false

autoscaler:
  # Lets the nodes resize the StatefulSet and delete the claims of retired pods.
  enabled: false
  mostNodes: 12

placement:
  # true lets several nodes run on one machine, whose failure can then lose data. By default, each
  # node needs its own machine, unless the release's nodes already share one.
  shareMachines: null
  # The nodes are spread evenly over zones and machines. With DoNotSchedule, a pod waits if that is
  # impossible, and every machine needs a zone label.
  whenUnsatisfiable: ScheduleAnyway
  # Makes each zone a rack. Set it before the first installation, and not with the autoscaler.
  racksFromZones: false
  # For the nodes' pods.
  affinity: {}
  # For all pods of the chart.
  nodeSelector: {}
  tolerations: []

# For the nodes' pods.
podAnnotations: {}
podLabels: {}
