# SPDX-License-Identifier: Apache-2.0
defaults: {}
single:
  replicas: 1
  controllers: 1
  upgradeCheck: false
  persistence: {enabled: false}
  external: {type: NodePort, firstNodePort: 31000, allowAnonymous: true}
  podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
  tieredStorage: {url: "s3://bucket/a", credentials: web-identity}
  tls: {secret: certificate, clientAuth: true}
  sasl: {secret: passwords, acls: false}
everything:
  image: {repository: example.com/gneiss, tag: "1", pullPolicy: Always, pullSecrets: [pull]}
  replicas: 4
  config: {num.partitions: 6, log.retention.bytes: 10000000000, auto.create.topics.enable: false, compression.type: lz4}
  persistence: {size: 1Ti, storageClass: fast}
  tls: {secret: certificate}
  sasl: {secret: passwords, users: [root, alice], superUsers: [root]}
  external:
    type: LoadBalancer
    host: kafka-{id}.example.com
    port: 9095
    annotations: {hostname: "kafka-{id}.example.com"}
    sourceRanges: [192.0.2.0/24]
    allocateLoadBalancerNodePorts: false
    externalTrafficPolicy: Local
  schemaRegistry: {enabled: true}
  tieredStorage: {url: "s3://bucket/a", region: eu-west-1, endpoint: "https://s3.example.com", secret: keys}
  podMonitor: {enabled: true, secret: scraper, labels: {team: a}}
  updateStrategy: OnDelete
  minReadySeconds: 5
  terminationGracePeriodSeconds: 60
  resources: {limits: {memory: 4Gi}}
  antiAffinity: preferred
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}]
  nodeSelector: {disk: ssd}
  tolerations: [{key: kafka, operator: Exists}]
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
  priorityClassName: high
  podLabels: {a: "1"}
  podAnnotations: {b: "2"}
  serviceAccountAnnotations: {c: "3"}
  extraArgs: [--v=1]
  extraEnv: [{name: P, value: p}]
  extraVolumes: [{name: more, emptyDir: {}}]
  extraVolumeMounts: [{name: more, mountPath: /more}]
  fullnameOverride: events
  clusterDomain: example.local
