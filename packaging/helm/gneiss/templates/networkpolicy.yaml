{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- if .Values.networkPolicy.enabled }}
{{- $name := include "gneiss.name" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  {{- include "gneiss.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "gneiss.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9091}, {port: 9093}]
      from:
        - podSelector:
            matchLabels: {{- include "gneiss.selector" . | nindent 14 }}
        - podSelector:
            matchLabels:
              gneiss/upgrade-check: {{ $name }}
    - ports: [{port: 9092}{{ if .Values.schemaRegistry.enabled }}, {port: 8081}{{ end }}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 9404}{{ if .Values.external.type }}, {port: 9094}{{ end }}]
{{- end }}
