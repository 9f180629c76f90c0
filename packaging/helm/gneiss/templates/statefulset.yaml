{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- $name := include "gneiss.name" . }}
{{- $labels := include "gneiss.selector" . | fromYaml }}
{{- $selector := dict "matchLabels" $labels -}}
# One StatefulSet for voters and other brokers: two would each stop a pod at the same time.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "gneiss.metadata" . | nindent 2 }}
  annotations:
    gneiss/quorum: {{ include "gneiss.quorum" . }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicas }}
  # The first start needs all voters, and every later one a majority.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.updateStrategy }}
    {{- if eq .Values.updateStrategy "RollingUpdate" }}
    # Without it, `kubectl rollout status` does not wait for the update of adopted pods.
    rollingUpdate: {partition: 0}
    {{- end }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge (dict) $labels .Values.podLabels | toJson }}
      annotations:
        gneiss/start-checksum: {{ .Files.Get "files/start" | sha256sum | quote }}
        # Not in the ConfigMap, where a bad setting would reach pods that the update has not.
        gneiss/settings: |
          {{- include "gneiss.serverProperties" . | trim | nindent 10 }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "gneiss.pod" . | nindent 6 }}
        - name: settings
          downwardAPI:
            items:
              - path: server.properties
                fieldRef: {fieldPath: "metadata.annotations['gneiss/settings']"}
        - {name: tmp, emptyDir: {}}
        {{- if not .Values.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
          {{- if eq .Values.antiAffinity "preferred" }}
            {{- $term = dict "weight" 100 "podAffinityTerm" $term }}
          {{- end }}
          {{ .Values.antiAffinity }}DuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $selector) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: gneiss
          {{- include "gneiss.container" . | nindent 10 }}
            - {name: settings, mountPath: /etc/gneiss-settings, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/gneiss}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
          command: [/etc/gneiss/start]
          {{- with .Values.extraArgs }}
          args: {{ toJson . }}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_DOMAIN
              value: {{ include "gneiss.podDomain" . }}
            - name: VOTERS
              value: {{ include "gneiss.voters" (list . "%d@%s:9093") }}
            - name: ADMIN_SERVERS
              value: {{ include "gneiss.voters" (list . "%[2]s:9091") }}
            {{- with .Values.external }}
            {{- if .type }}
            - name: EXTERNAL_HOST
              {{- if .host }}
              value: {{ quote .host }}
              {{- else }}
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
              {{- end }}
            {{- if eq .type "NodePort" }}
            - {name: FIRST_NODE_PORT, value: {{ quote .firstNodePort }}}
            {{- else }}
            - {name: EXTERNAL_PORT, value: {{ quote .port }}}
            {{- end }}
            {{- end }}
            {{- end }}
            {{- with .Values.tieredStorage.secret }}
            {{- range $key := list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ $key }}
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.tieredStorage.secret }}, key: {{ $key }}}}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: internal, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9404}
            {{- if .Values.external.type }}
            - {name: external, containerPort: 9094}
            {{- end }}
            {{- if .Values.schemaRegistry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
          # Succeeds during log recovery and without a quorum, where a restart would not help.
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ include "gneiss.scheme" . | upper }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # Fails until the broker is in its ISRs and the controller is a voter.
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ include "gneiss.scheme" . | upper }}}
            periodSeconds: 5
            timeoutSeconds: 3
          resources: {{ toJson .Values.resources }}
  {{- if .Values.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          # Claim templates are immutable, so the API server refuses a change even without Helm.
          gneiss/quorum: {{ include "gneiss.quorum" . }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
