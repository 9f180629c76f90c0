{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- if .Values.sasl.generated }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace .Values.sasl.secret | dig "data" dict }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "gneiss.name" .) }}
{{- $settings := dig "spec" "template" "metadata" "annotations" "gneiss/settings" "" $running }}
{{- if and (contains "gneiss-sasl:" $settings) (not $stored) }}
  {{- fail "the pods have the passwords of a Secret that the chart has not created: name it in sasl.secret" }}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Values.sasl.secret }}
  {{- include "gneiss.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep  # like the volumes
data:
  {{- $users := prepend .Values.sasl.users "node" }}
  {{- range $users }}
  {{ quote . }}: {{ get $stored . | default (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
  {{- /* Pods that are not updated yet need the key of a removed user. The next upgrade drops it. */}}
  {{- range $user, $password := $stored }}
  {{- if and (not (has $user $users)) (contains (printf "gneiss-sasl:%s}" $user) $settings) }}
  {{ quote $user }}: {{ quote $password }}
  {{- end }}
  {{- end }}
{{- end }}
