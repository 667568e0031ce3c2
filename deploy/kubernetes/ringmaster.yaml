# Made from the Helm chart with its default values: make deploy
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ringmaster
  labels:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
    helm.sh/chart: ringmaster-0.8.0
spec:
  # A pod counts as available when its replicas have caught up.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: ringmaster
      app.kubernetes.io/instance: ringmaster
---
# For clients. Only ready pods receive calls.
apiVersion: v1
kind: Service
metadata:
  name: ringmaster
  labels:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
    helm.sh/chart: ringmaster-0.8.0
spec:
  selector:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
  ports:
    - name: api
      port: 7420
      targetPort: api
---
# For the nodes: one name for all pods, and one for each.
apiVersion: v1
kind: Service
metadata:
  name: ringmaster-nodes
  labels:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
    helm.sh/chart: ringmaster-0.8.0
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
  ports:
    - { name: api, port: 7420, targetPort: api }
    - { name: peer, port: 7421, targetPort: peer }
    - { name: gossip, port: 7422, targetPort: gossip }
    - { name: gossip-udp, port: 7422, protocol: UDP, targetPort: gossip-udp }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ringmaster
  labels:
    app.kubernetes.io/name: ringmaster
    app.kubernetes.io/instance: ringmaster
    helm.sh/chart: ringmaster-0.8.0
spec:
  serviceName: ringmaster-nodes
  replicas: 3
  # A new cluster forms when all its nodes run, so no pod may wait for another to be ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Needs the feature gate MaxUnavailableStatefulSet. Without it, a rollout deletes a pod
    # although one with a lower number is down; RINGMASTER_STOP_WAIT covers that.
    rollingUpdate: { maxUnavailable: 1 }
  selector:
    matchLabels:
      app.kubernetes.io/name: ringmaster
      app.kubernetes.io/instance: ringmaster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: ringmaster
        app.kubernetes.io/instance: ringmaster
    spec:
      # --stop-wait, the longer of --task-handover and --drain-timeout, and a minute for the preStop pause and the shutdown.
      terminationGracePeriodSeconds: 960
      automountServiceAccountToken: false
      # The variables that Kubernetes adds for services look like settings of the node.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: ringmaster
              app.kubernetes.io/instance: ringmaster
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: ringmaster
              app.kubernetes.io/instance: ringmaster
      containers:
        - name: ringmaster
          image: "ringmaster:latest"
          imagePullPolicy: Always
          args: [node]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: RINGMASTER_NAME, value: $(POD_NAME) }
            - { name: RINGMASTER_EXPECT, value: "3" }
            - { name: RINGMASTER_JOIN, value: "ringmaster-nodes:7422" }
            - { name: RINGMASTER_ADVERTISE, value: $(POD_NAME).ringmaster-nodes.$(POD_NAMESPACE).svc }
            - { name: RINGMASTER_GOSSIP_ADVERTISE, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: RINGMASTER_ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
            - { name: RINGMASTER_STOP_WAIT, value: "600s" }
            - { name: RINGMASTER_TASK_HANDOVER, value: "300s" }
            - { name: RINGMASTER_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: ringmaster-certs, key: cluster-secret, optional: true } } }
            - { name: RINGMASTER_CERT_HOSTS, value: "ringmaster,ringmaster.$(POD_NAMESPACE),ringmaster.$(POD_NAMESPACE).svc,ringmaster.$(POD_NAMESPACE).svc.cluster.local" }
            - { name: RINGMASTER_CERTS_DIR, value: /certs }
          ports:
            - { name: api, containerPort: 7420 }
            - { name: peer, containerPort: 7421 }
            - { name: gossip, containerPort: 7422 }
            - { name: gossip-udp, containerPort: 7422, protocol: UDP }
          # Without a liveness probe: a node that fails ends its process.
          readinessProbe:
            httpGet: { path: "/readyz?serving", port: api, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            # Calls may arrive until all machines know that the pod stops.
            preStop: { sleep: { seconds: 5 } }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: certs
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: ringmaster-certs }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
