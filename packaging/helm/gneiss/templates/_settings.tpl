{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- /*
Takes a setting's name and value, and undoes what YAML has made of it: Helm reads `off` as false,
and every number as a float64. toJson writes large numbers without an exponent.
*/}}
{{- define "gneiss.settingText" -}}
{{- $key := first . }}
{{- $value := last . }}
{{- if kindIs "string" $value }}
  {{- $value }}
{{- else if eq $key "console.access" }}
  {{- if $value }}{{ fail "config: console.access must be off, loopback, container or login" }}{{ end -}}
  off
{{- else if and (kindIs "float64" $value) (or (ge $value 9007199254740992.0) (le $value -9007199254740992.0)) }}
  {{- if ne $value 9223372036854775807.0 }}
    {{- fail (printf "config: Helm would round the value of %s: put it in quotes" $key) }}
  {{- end -}}
  9223372036854775807
{{- else }}
  {{- toJson $value }}
{{- end }}
{{- end }}

{{- /* Writes a map in Java's properties syntax. */}}
{{- define "gneiss.properties" -}}
{{- range $key, $value := . }}
{{ $key }}={{ include "gneiss.settingText" (list $key $value) | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" }}
{{- end }}
{{- end }}

{{- /* An entry is a name, or is written as in Kafka's super.users. */}}
{{- define "gneiss.superUsers" -}}
User:node
{{- range join ";" .Values.sasl.superUsers | splitList ";" }}
  {{- with trim . }};User:{{ trimPrefix "User:" . }}{{ end }}
{{- end }}
{{- end }}

{{- define "gneiss.nodeLogin" -}}
org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${dir:/etc/gneiss-sasl:node}"
{{- end }}

{{- define "gneiss.commonSettings" -}}
config.providers: dir,env
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- if .Values.tls.secret }}
ssl.keystore.type: PEM
ssl.keystore.key: ${dir:/etc/gneiss-tls:tls.key}
ssl.keystore.certificate.chain: ${dir:/etc/gneiss-tls:tls.crt}
ssl.truststore.type: PEM
ssl.truststore.location: /etc/gneiss-tls/ca.crt
{{- end }}
{{- end }}

{{- define "gneiss.adminSettings" -}}
{{ include "gneiss.commonSettings" . }}
security.protocol: {{ include "gneiss.protocol" . }}
{{- if .Values.sasl.secret }}
sasl.mechanism: PLAIN
sasl.jaas.config: {{ include "gneiss.nodeLogin" . }};
{{- end }}
{{- end }}

{{- /* `config` overrides these. */}}
{{- define "gneiss.defaultSettings" -}}
{{- $factor := min 3 .Values.replicas }}
{{- $inSync := max 1 (sub $factor 1) -}}
default.replication.factor: {{ $factor }}
offsets.topic.replication.factor: {{ $factor }}
transaction.state.log.replication.factor: {{ $factor }}
share.coordinator.state.topic.replication.factor: {{ $factor }}
min.insync.replicas: {{ $inSync }}
transaction.state.log.min.isr: {{ $inSync }}
share.coordinator.state.topic.min.isr: {{ $inSync }}
{{- if .Values.sasl.secret }}
sasl.enabled.mechanisms: PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
console.access: login
{{- end }}
{{- end }}

{{- /* `config` may not have these. */}}
{{- define "gneiss.fixedSettings" -}}
{{- $protocol := include "gneiss.protocol" . }}
{{- $client := include "gneiss.clientProtocol" . -}}
{{ include "gneiss.commonSettings" . }}
log.dirs: /var/lib/gneiss/data
controller.listener.names: CONTROLLER
controller.quorum.auto.join.enable: true
inter.broker.listener.name: INTERNAL
listener.security.protocol.map: CLIENT:{{ $client }},EXTERNAL:{{ $client }}
  {{- range list "INTERNAL" "CONTROLLER" "HTTP" "REGISTRY" }},{{ . }}:{{ $protocol }}{{ end }}

{{- if .Values.sasl.secret }}
sasl.mechanism.controller.protocol: PLAIN
sasl.mechanism.inter.broker.protocol: PLAIN
{{- range list "internal" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms: PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config: {{ include "gneiss.nodeLogin" $ }} user_node="${dir:/etc/gneiss-sasl:node}";
{{- end }}
{{- range list "client" "external" "http" "registry" }}
listener.name.{{ . }}.plain.sasl.jaas.config: org.apache.kafka.common.security.plain.PlainLoginModule required
  {{- range $.Values.sasl.users }} user_{{ . }}="${dir:/etc/gneiss-sasl:{{ . }}}"{{ end }};
{{- end }}
{{- if .Values.sasl.acls }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: {{ include "gneiss.superUsers" . | quote }}
{{- else }}
gneiss.open.listeners: CLIENT,EXTERNAL,INTERNAL,CONTROLLER
{{- end }}
{{- else if .Values.tls.secret }}
listener.name.internal.ssl.client.auth: required
listener.name.controller.ssl.client.auth: required
gneiss.open.listeners: CLIENT,EXTERNAL
{{- end }}

{{- if .Values.tls.clientAuth }}
listener.name.client.ssl.client.auth: required
listener.name.external.ssl.client.auth: required
{{- end }}

{{- if .Values.schemaRegistry.enabled }}
schema.registry.listeners: {{ include "gneiss.scheme" . }}://:8081
{{- end }}

{{- with .Values.tieredStorage.url }}
remote.log.storage.system.enable: true
gneiss.remote.url: {{ quote . }}
{{- range $key, $value := pick $.Values.tieredStorage "region" "endpoint" "credentials" }}
{{- if $value }}
gneiss.remote.s3.{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "gneiss.serverProperties" -}}
{{- $settings := print (include "gneiss.defaultSettings" .) "\n" (include "gneiss.fixedSettings" .) | fromYaml }}
{{- range $key, $value := .Values.config }}{{ $_ := set $settings $key $value }}{{ end }}
{{- include "gneiss.properties" $settings }}
{{- end }}
