# SPDX-License-Identifier: Apache-2.0
# Three combined broker and controller nodes, for Kubernetes 1.28 or later. Set the image, then:
# kubectl apply -f gneiss.yaml. Clients bootstrap from gneiss:9092. See docs/containers.md.
apiVersion: v1
kind: Service
metadata:
  name: gneiss-headless
spec:
  clusterIP: None
  # No pod is ready until the voters have found each other by these names.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gneiss
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: http, port: 9404}
---
apiVersion: v1
kind: Service
metadata:
  name: gneiss
spec:
  # When all disks are low no pod is ready, yet all serve consumers.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gneiss
  ports:
    - {name: kafka, port: 9092}
---
# There is no login, so clients have to be in this namespace. Add a peer for each other one.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gneiss
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gneiss
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9093}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: gneiss
    - ports: [{port: 9092}]
      from:
        - podSelector: {}
    - ports: [{port: 9404}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gneiss
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gneiss
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gneiss
spec:
  serviceName: gneiss-headless
  replicas: 3
  # The first start needs all voters, and every later one a majority.
  podManagementPolicy: Parallel
  # Time for clients to return to a restarted broker before a rolling update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: gneiss
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gneiss
    spec:
      automountServiceAccountToken: false
      # A service named kafka would otherwise add KAFKA_ variables, which are read as settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: gneiss
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: gneiss
          image: gneiss  # replace with the name in your registry
          imagePullPolicy: IfNotPresent
          args: [container, "--http_address=0.0.0.0:9404"]
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DOMAIN
              value: gneiss-headless.$(NAMESPACE).svc
            - name: KAFKA_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: KAFKA_PROCESS_ROLES
              value: broker,controller
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@gneiss-0.$(DOMAIN):9093,1@gneiss-1.$(DOMAIN):9093,2@gneiss-2.$(DOMAIN):9093
            - name: KAFKA_CONTROLLER_LISTENER_NAMES
              value: CONTROLLER
            - name: KAFKA_LISTENERS
              value: PLAINTEXT://:9092,CONTROLLER://:9093
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD).$(DOMAIN):9092,CONTROLLER://$(POD).$(DOMAIN):9093
            - name: KAFKA_LOG_DIRS
              value: /var/lib/gneiss/data
            - name: KAFKA_DEFAULT_REPLICATION_FACTOR
              value: "3"
            - name: KAFKA_MIN_INSYNC_REPLICAS
              value: "2"
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9404}
          # Succeeds during log recovery and without a quorum, where a restart would not help.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # Fails until the broker is in its ISRs and the controller is a voter.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 250m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/gneiss}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
