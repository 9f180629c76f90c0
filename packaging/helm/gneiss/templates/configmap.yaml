{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "gneiss.name" . }}
  {{- include "gneiss.metadata" . | nindent 2 }}
data:
  admin.properties: |
    {{- include "gneiss.adminSettings" . | fromYaml | include "gneiss.properties" | trim | nindent 4 }}
  {{- (.Files.Glob "files/*").AsConfig | nindent 2 }}
