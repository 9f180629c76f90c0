{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- /*
Helm reads a key without a value as null, and deletes its default. Every template begins with this,
which restores the defaults that the chart cannot do without. Templates cannot read values.yaml.
*/}}
{{- define "gneiss.restoreDefaults" -}}
{{- include "gneiss.addMissing" (list .Values (include "gneiss.neededDefaults" . | fromYaml)) }}
{{- end }}

{{- /* Unlike `merge`, it keeps false, 0 and "". Null turns a switch off, as it did in 0.4.0. */}}
{{- define "gneiss.addMissing" -}}
{{- $values := first . }}
{{- range $key, $default := last . }}
  {{- if kindIs "invalid" (index $values $key) }}
    {{- $_ := set $values $key (ternary false $default (has $key (list "acls" "enabled" "upgradeCheck"))) }}
  {{- else if kindIs "map" $default }}
    {{- include "gneiss.addMissing" (list (index $values $key) $default) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "gneiss.neededDefaults" -}}
image: {repository: gneiss, pullPolicy: IfNotPresent}
persistence: {enabled: true, size: 20Gi}
tls: {clientAuth: false}
sasl: {users: [admin], acls: true}
service: {}
external:
  type: ""
  host: ""
  port: 9094
  firstNodePort: 30940
  allocateLoadBalancerNodePorts: true
  externalTrafficPolicy: Cluster
schemaRegistry: {}
tieredStorage: {url: "", credentials: keys}
podMonitor: {}
upgradeCheck: true
updateStrategy: RollingUpdate
minReadySeconds: 30
terminationGracePeriodSeconds: 120
antiAffinity: required
podLabels: {}
clusterDomain: cluster.local
{{- end }}
