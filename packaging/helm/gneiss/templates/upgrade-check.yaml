{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- include "gneiss.restoreDefaults" . -}}
{{- $name := include "gneiss.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $shrinks := lt (int .Values.replicas) (dig "spec" "replicas" 0 $running | int) }}
{{- /* A cluster without a ready pod cannot be asked, and the upgrade may be its repair. */}}
{{- $rolls := and (eq .Values.updateStrategy "RollingUpdate") (dig "status" "readyReplicas" 0 $running) }}
{{- if and .Values.upgradeCheck (or $shrinks $rolls) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-upgrade-check
  {{- include "gneiss.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" "gneiss-upgrade-check" "gneiss/upgrade-check" $name) .Values.podLabels | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "gneiss.pod" . | nindent 6 }}
      restartPolicy: Never
      {{- with .Values.nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      containers:
        - name: check
          {{- include "gneiss.container" . | nindent 10 }}
          command: [/etc/gneiss/check-upgrade]
          env:
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - name: ADMIN_SERVERS
              value: {{ include "gneiss.voters" (list . "%[2]s:9091") }}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: 500m, memory: 512Mi}
{{- end }}
