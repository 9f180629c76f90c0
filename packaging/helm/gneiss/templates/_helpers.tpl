{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- define "gneiss.name" -}}
{{- $suffix := contains "gneiss" .Release.Name | ternary "" "-gneiss" -}}
{{ .Values.fullnameOverride | default (print .Release.Name $suffix) }}
{{- end }}

{{- define "gneiss.host" -}}
{{ include "gneiss.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "gneiss.podDomain" -}}
{{ include "gneiss.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- /* Takes the context, and a format for each voter's id and host. */}}
{{- define "gneiss.voters" -}}
{{- $root := first . }}
{{- range $id := until (int $root.Values.controllers) }}
  {{- $host := printf "%s-%d.%s" (include "gneiss.name" $root) $id (include "gneiss.podDomain" $root) }}
  {{- if $id }},{{ end }}{{ printf (last $) $id $host }}
{{- end }}
{{- end }}

{{- define "gneiss.protocol" -}}
{{ if .Values.sasl.secret }}SASL_{{ end }}{{ if .Values.tls.secret }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "gneiss.clientProtocol" -}}
{{ .Values.tls.clientAuth | ternary "SSL" (include "gneiss.protocol" .) }}
{{- end }}

{{- define "gneiss.scheme" -}}
http{{ if .Values.tls.secret }}s{{ end }}
{{- end }}

{{- /* What a rolling update cannot change. */}}
{{- define "gneiss.quorum" -}}
controllers={{ .Values.controllers }} protocol={{ include "gneiss.protocol" . }}
{{- end }}

{{- define "gneiss.selector" -}}
app.kubernetes.io/name: gneiss
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* Ends with the labels, so that a caller can add some. */}}
{{- define "gneiss.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "gneiss.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The rest is shared by the brokers and the upgrade check. Each ends with a list to add to. */}}
{{- define "gneiss.pod" -}}
serviceAccountName: {{ include "gneiss.name" . }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
volumes:
  - name: config
    configMap: {name: {{ include "gneiss.name" . }}, defaultMode: 0555}
  {{- with .Values.tls.secret }}
  - name: tls
    secret: {secretName: {{ quote . }}, defaultMode: 0440}
  {{- end }}
  {{- with .Values.sasl.secret }}
  - name: sasl
    secret: {secretName: {{ quote . }}, defaultMode: 0440}
  {{- end }}
{{- end }}

{{- define "gneiss.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/gneiss, readOnly: true}
  {{- if .Values.tls.secret }}
  - {name: tls, mountPath: /etc/gneiss-tls, readOnly: true}
  {{- end }}
  {{- if .Values.sasl.secret }}
  - {name: sasl, mountPath: /etc/gneiss-sasl, readOnly: true}
  {{- end }}
{{- end }}
