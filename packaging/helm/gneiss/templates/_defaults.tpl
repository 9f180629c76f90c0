{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- /*
Helm reads a key without a value as null, and deletes its default. Every template begins with this,
which restores the defaults that the chart cannot do without. Templates cannot read values.yaml.
*/}}
{{- define "gneiss.restoreDefaults" -}}
{{- include "gneiss.refuseBlanks" . }}
{{- include "gneiss.addMissing" (list .Values (include "gneiss.neededDefaults" . | fromYaml)) }}
{{- include "gneiss.chooseSecret" . }}
{{- end }}

{{- /* Nobody can tell whether such a protection was meant to be on or off. */}}
{{- define "gneiss.refuseBlanks" -}}
{{- range $path := list "persistence.enabled" "sasl.acls" "tls.secret" "tls.clientAuth" "upgradeCheck" "podSecurityContext" }}
  {{- $keys := splitList "." $path }}
  {{- $section := ternary $.Values (index $.Values (first $keys)) (eq (len $keys) 1) }}
  {{- if and (not (kindIs "invalid" $section)) (kindIs "invalid" (index $section (last $keys))) }}
    {{- fail (printf "%s has no value: give it one, or remove the key" $path) }}
  {{- end }}
{{- end }}
{{- end }}

{{- /*
From here on sasl.secret is the Secret in use, and empty without SASL. A rolling update cannot turn
SASL on, so `auto` leaves an installed release as it is. Its ConfigMap outlives the StatefulSet.
*/}}
{{- define "gneiss.chooseSecret" -}}
{{- $sasl := .Values.sasl }}
{{- $name := include "gneiss.name" . }}
{{- if not (or $sasl.secret (eq (toString $sasl.enabled) "false")) }}
  {{- $installed := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "admin.properties" "" }}
  {{- if or (ne (toString $sasl.enabled) "auto") (not $installed) (contains "sasl.mechanism" $installed) }}
    {{- $_ := set $sasl "secret" (print $name "-sasl") }}
    {{- $_ := set $sasl "generated" true }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Unlike `merge`, it keeps false, 0 and "". */}}
{{- define "gneiss.addMissing" -}}
{{- $values := first . }}
{{- range $key, $default := last . }}
  {{- if kindIs "invalid" (index $values $key) }}
    {{- $_ := set $values $key $default }}
  {{- else if kindIs "map" $default }}
    {{- include "gneiss.addMissing" (list (index $values $key) $default) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "gneiss.neededDefaults" -}}
image: {repository: gneiss, pullPolicy: IfNotPresent}
persistence: {enabled: true, size: 20Gi}
tls: {secret: "", clientAuth: false}
sasl: {enabled: auto, users: [admin], acls: true}
networkPolicy: {enabled: true}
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
