{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- $name := include "gneiss.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "gneiss.metadata" . | nindent 2 }}
spec:
  {{- $publishes := .Values.service.publishNotReadyAddresses }}
  publishNotReadyAddresses: {{ ternary $publishes (not .Values.schemaRegistry.enabled) (kindIs "bool" $publishes) }}
  selector: {{- include "gneiss.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: console, port: 9404}
    {{- if .Values.schemaRegistry.enabled }}
    - {name: registry, port: 8081}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  {{- include "gneiss.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # No pod is ready until the voters have found each other by these names.
  publishNotReadyAddresses: true
  selector: {{- include "gneiss.selector" . | nindent 4 }}
  ports:
    - {name: internal, port: 9091}
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
{{- $external := .Values.external }}
{{- if $external.type }}
{{- range $id := until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}-external
  {{- include "gneiss.metadata" $ | nindent 2 }}
  {{- with $external.annotations }}
  annotations: {{ toJson . | replace "{id}" (toString $id) }}
  {{- end }}
spec:
  type: {{ $external.type }}
  externalTrafficPolicy: {{ $external.externalTrafficPolicy }}
  {{- if eq $external.type "LoadBalancer" }}
  allocateLoadBalancerNodePorts: {{ $external.allocateLoadBalancerNodePorts }}
  {{- end }}
  # A broker can lead some partitions while it catches up on others.
  publishNotReadyAddresses: true
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: kafka
      port: {{ $external.port }}
      targetPort: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
