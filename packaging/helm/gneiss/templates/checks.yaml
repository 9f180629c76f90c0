{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- /* What values.schema.json cannot say. Renders nothing. */}}

{{- $name := include "gneiss.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,48}$" $name) }}
  {{- fail (printf "the name %s must begin with a letter and have no dot and at most 49 characters: set fullnameOverride" $name) }}
{{- end }}
{{- if not (print "name: " $name | fromYaml | dig "name" "" | kindIs "string") }}
  {{- fail (printf "YAML does not read the name %s as text: set another fullnameOverride" $name) }}
{{- end }}
{{- if not .Values.clusterDomain }}
  {{- fail "clusterDomain is empty: it is usually cluster.local" }}
{{- end }}
{{- $image := printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) }}
{{- if not (regexMatch `^[^:@]+(:\w[\w.-]*)?(@\w+:[0-9a-f]+)?$` (base $image)) }}
  {{- fail (printf "%s is no image name: image.repository takes no tag, and image.tag is TAG or TAG@DIGEST" $image) }}
{{- end }}
{{- if lt (int .Values.replicas) (int .Values.controllers) }}
  {{- fail "replicas must be at least controllers: for a single node, set both to 1" }}
{{- end }}
{{- if and (not .Values.persistence.enabled) (eq (int .Values.controllers) 1) (gt (int .Values.replicas) 1) }}
  {{- fail "the cluster would be lost with its only controller's pod: set persistence.enabled, or controllers to 3" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $wanted := include "gneiss.quorum" $ }}
  {{- $running := dig "metadata" "annotations" "gneiss/quorum" $wanted . }}
  {{- if ne $running $wanted }}
    {{- fail (printf "a rolling update cannot go from %q to %q: see \"Changes that need a new StatefulSet\" in docs/kubernetes.md" $running $wanted) }}
  {{- end }}
{{- end }}
{{- $claim := printf "data-%s-%d" $name (int .Values.controllers) }}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim }}
  {{- $voters := dig "metadata" "annotations" "gneiss/quorum" "" . | regexFind "[0-9]+" | int }}
  {{- if gt $voters (int $.Values.controllers) }}
    {{- fail (printf "the volume %s belongs to a voter: set controllers to %d, or use another name for a new cluster" $claim $voters) }}
  {{- end }}
{{- end }}

{{- if and .Values.tls.clientAuth (not (and .Values.tls.secret .Values.sasl.secret)) }}
  {{- fail "tls.clientAuth needs tls.secret, and SASL for the nodes and the HTTP ports" }}
{{- end }}
{{- if and .Values.sasl.secret (eq (toString .Values.sasl.enabled) "false") }}
  {{- fail "sasl.secret would have no effect, because sasl.enabled is false" }}
{{- end }}
{{- if and .Values.networkPolicy.clients (not .Values.networkPolicy.enabled) }}
  {{- fail "networkPolicy.clients would have no effect, because networkPolicy.enabled is false" }}
{{- end }}
{{- if and .Values.sasl.secret (not .Values.sasl.acls) (without (.Values.sasl.superUsers | default list) "admin") }}
  {{- fail "sasl.superUsers needs sasl.acls, without which every user may do everything" }}
{{- end }}
{{- if has "node" .Values.sasl.users }}
  {{- fail "sasl.users: the name node is reserved for the brokers and controllers" }}
{{- end }}
{{- if and (without .Values.sasl.users "admin") (not .Values.sasl.secret) }}
  {{- fail "sasl.users needs sasl.enabled=true, without which nobody has to authenticate" }}
{{- end }}
{{- if and .Values.podMonitor.enabled .Values.sasl.secret (not .Values.podMonitor.secret) }}
  {{- fail "with SASL, /metrics needs a login: set podMonitor.secret" }}
{{- end }}

{{- with .Values.external }}
  {{- if and .type (not (or $.Values.sasl.secret .allowAnonymous)) }}
    {{- fail "external.type would admit anyone who reaches the port: set sasl.enabled=true or external.allowAnonymous" }}
  {{- end }}
  {{- if eq .type "LoadBalancer" }}
    {{- if not (or (contains "{id}" .host) (and .host (eq (int $.Values.replicas) 1))) }}
      {{- fail "each load balancer needs its own name: set external.host, as in kafka-{id}.example.com" }}
    {{- end }}
  {{- else if .sourceRanges }}
    {{- fail "external.sourceRanges needs external.type=LoadBalancer" }}
  {{- end }}
{{- end }}

{{- with .Values.tieredStorage }}
  {{- if hasPrefix "s3:" .url }}
    {{- if and (eq .credentials "keys") (not .secret) }}
      {{- fail "S3 needs tieredStorage.secret, or other tieredStorage.credentials than keys" }}
    {{- end }}
  {{- else if or .secret .region .endpoint }}
    {{- fail "tieredStorage.secret, region and endpoint need an s3:// tieredStorage.url" }}
  {{- else if .url }}
    {{- $directory := print (trimPrefix "file://" .url) "/" }}
    {{- $mounted := false }}
    {{- range $.Values.extraVolumeMounts }}
      {{- $mounted = or $mounted (hasPrefix (print (clean .mountPath) "/") $directory) }}
    {{- end }}
    {{- if not $mounted }}
      {{- fail "a file:// tieredStorage.url must be in one of extraVolumeMounts" }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $fixed := concat (include "gneiss.fixedSettings" . | fromYaml | keys) (list
  "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "log.dir" "ssl.client.auth"
  "controller.quorum.voters" "controller.quorum.bootstrap.servers" "schema.registry.listeners") }}
{{- range $key, $value := .Values.config }}
  {{- if has $key $fixed }}
    {{- fail (printf "config: the chart derives %s from its other values" $key) }}
  {{- end }}
  {{- $literal := regexReplaceAll `\$\{(env|dir):[^}]+\}` (toString $value) "" }}
  {{- $isSecret := and $literal (regexMatch `(password|secret|(secret|access|keystore)\.key)$` $key) }}
  {{- $hasSecret := and (hasSuffix "jaas.config" $key) (regexMatch `(?i)(password|secret|user_[^\s=]+)\s*=\s*["']?[^"'\s;]` $literal) }}
  {{- if or $isSecret $hasSecret }}
    {{- fail (printf "config: %s would put a secret into a pod annotation: write ${env:NAME}, and take NAME from a Secret in extraEnv" $key) }}
  {{- end }}
  {{- if and (regexMatch `(replication\.factor|min\.insync\.replicas|min\.isr)$` $key) (gt (int $value) (int $.Values.replicas)) }}
    {{- fail (printf "config: %s is greater than replicas" $key) }}
  {{- end }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if not (and (kindIs "string" .name) (has (kindOf .value) (list "string" "invalid"))) }}
    {{- fail (printf "extraEnv: %s needs a name and a value that are text: put them in quotes" (toJson .name)) }}
  {{- end }}
  {{- $isRead := or (eq .name "KAFKA_OPTS") (contains (printf "${env:%s}" .name) (toJson $.Values.config)) }}
  {{- if and (hasPrefix "KAFKA_" .name) (not $isRead) }}
    {{- fail (printf "extraEnv: %s would have no effect: put settings into config" .name) }}
  {{- end }}
{{- end }}
