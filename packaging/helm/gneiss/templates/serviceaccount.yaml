{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "gneiss.name" . }}
  {{- include "gneiss.metadata" . | nindent 2 }}
  {{- with .Values.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
