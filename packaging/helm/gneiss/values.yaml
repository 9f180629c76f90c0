# SPDX-License-Identifier: Apache-2.0
# The manual is docs/kubernetes.md.

image:
  repository: gneiss  # no image is published: push your own
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names

# Every pod is a broker, and its ordinal is its node.id. Drain brokers before you lower this.
replicas: 3
# The first 1, 3 or 5 pods are also the voters of the controller quorum.
controllers: 3

# Broker settings, such as `num.partitions: 6`. Write a secret as ${env:NAME} or ${dir:PATH:FILE}.
config: {}

persistence:
  enabled: true  # false: a pod's data is deleted with the pod
  size: 20Gi
  storageClass: ""  # default: that of the Kubernetes cluster; "-": none, for volumes made by hand

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It turns TLS on for all ports.
  secret: ""
  # Kafka clients authenticate with a certificate instead of a password. Needs SASL too.
  clientAuth: false

sasl:
  # Authentication on all ports. auto: on, unless the release is already installed without it.
  enabled: auto
  # A Secret with a password under the key `node`, and one under the name of each user. By default
  # the chart generates NAME-sasl. With `helm template` or Argo CD name your own, or each rendering
  # changes the passwords.
  secret: ""
  users: [admin]  # remove a user here, and upgrade, before you delete its key
  acls: true  # false: every authenticated user may do everything
  superUsers: [admin]  # with or without "User:"

# Only the release's own pods reach the ports of brokers and controllers, 9091 and 9093.
networkPolicy:
  enabled: true
  clients: []  # NetworkPolicy peers that may reach 9092 and 8081; empty: all

# The Service that clients bootstrap from.
# When all disks are low no pod is ready, yet all serve consumers.
service: {}
  # publishNotReadyAddresses: true  # the default, unless the Schema Registry is enabled

# A Service for each broker, for clients outside Kubernetes.
external:
  type: ""  # LoadBalancer or NodePort
  # The advertised host, such as kafka-{id}.example.com. For NodePort the default is the worker's IP.
  host: ""
  port: 9094  # of each load balancer
  firstNodePort: 30940  # a broker's node port is this plus its id
  annotations: {}  # {id} is replaced here too
  sourceRanges: []  # the networks that the load balancers admit
  # sourceRanges does not filter these ports. Only load balancers that route to pods work without.
  allocateLoadBalancerNodePorts: true
  externalTrafficPolicy: Cluster  # Local: only a broker's own worker node forwards to it
  allowAnonymous: false

schemaRegistry:
  enabled: false

tieredStorage:
  url: ""  # s3://BUCKET/PREFIX, or file:///DIR on a volume that all pods share
  region: ""
  endpoint: ""  # for other servers than AWS
  credentials: keys  # or web-identity, container, instance
  secret: ""  # for keys: a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY

# For the Prometheus Operator. /metrics is on port 9404 in any case.
podMonitor:
  enabled: false
  labels: {}
  secret: ""  # with SASL: a Secret with the username and password to scrape with

# Before `helm upgrade`, a Job checks that replicas are in sync and removed brokers are drained.
upgradeCheck: true
updateStrategy: RollingUpdate  # OnDelete: a pod is updated only when you delete it
# Time for clients to return to a restarted broker before the next one stops.
minReadySeconds: 30
terminationGracePeriodSeconds: 120

resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 2Gi}

antiAffinity: required  # one pod per worker node; or preferred
nodeAffinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []  # the default labelSelector selects the brokers
priorityClassName: ""

podLabels: {}
podAnnotations: {}  # like podLabels, also for the upgrade check
serviceAccountAnnotations: {}
# Where the platform assigns the ids, set the three numbers to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

extraArgs: []  # flags of `gneiss run`
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

fullnameOverride: ""  # default: RELEASE-gneiss, or RELEASE if that contains "gneiss"
clusterDomain: cluster.local
