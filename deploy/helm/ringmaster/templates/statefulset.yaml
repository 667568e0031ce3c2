{{- /* --reuse-values omits values that the previous chart lacked. */ -}}
{{- $stopWait := toString (ternary .Values.stopWaitSeconds 600 (hasKey .Values "stopWaitSeconds")) -}}
{{- $handover := toString (ternary .Values.taskHandoverSeconds 300 (hasKey .Values "taskHandoverSeconds")) -}}
{{- range $name, $value := dict "stopWaitSeconds" $stopWait "taskHandoverSeconds" $handover -}}
{{- if not (regexMatch "^(0|[1-9][0-9]*)$" $value) -}}
{{- fail (printf "%s is %q; write a number of seconds, such as 600" $name $value) -}}
{{- end -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ringmaster.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # A new cluster forms when all its nodes run, so no pod may wait for another to be ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Needs the feature gate MaxUnavailableStatefulSet. Without it, a rollout deletes a pod
    # although one with a lower number is down; RINGMASTER_STOP_WAIT covers that.
    rollingUpdate: { maxUnavailable: 1 }
  selector:
    matchLabels: {{- include "ringmaster.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ringmaster.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # Longer than the preStop pause, --stop-wait, --task-handover, --drain-timeout (30s) and 15 s for pending calls.
      terminationGracePeriodSeconds: {{ add $stopWait $handover 60 }}
      automountServiceAccountToken: {{ .Values.automountServiceAccountToken | default false }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      # The variables that Kubernetes adds for services look like settings of the node.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "ringmaster.labels" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: ringmaster
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [node]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: RINGMASTER_NAME, value: $(POD_NAME) }
            - { name: RINGMASTER_EXPECT, value: {{ .Values.expect | quote }} }
            - { name: RINGMASTER_JOIN, value: "{{ .Release.Name }}-nodes:7422" }
            - { name: RINGMASTER_ADVERTISE, value: $(POD_NAME).{{ .Release.Name }}-nodes.$(POD_NAMESPACE).svc }
            # The pod's name may have the address of the previous pod for a while.
            - { name: RINGMASTER_GOSSIP_ADVERTISE, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            # Kubernetes 1.35 and later copies this label from the machine to the pod.
            - { name: RINGMASTER_ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
            # A deleted pod keeps running while its partitions would have no majority without it.
            - { name: RINGMASTER_STOP_WAIT, value: "{{ $stopWait }}s" }
            - { name: RINGMASTER_TASK_HANDOVER, value: "{{ $handover }}s" }
            {{- if .Values.tls.enabled }}
            # With a cluster secret, each node issues its own certificate. Without one, the nodes share those in /certs.
            - name: RINGMASTER_CLUSTER_SECRET
              valueFrom: { secretKeyRef: { name: {{ .Values.tls.secret }}, key: cluster-secret, optional: true } }
            - name: RINGMASTER_CERT_HOSTS
              {{- $service := printf "%s.$(POD_NAMESPACE)" .Release.Name }}
              value: "{{ .Release.Name }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.cluster.local"
            - { name: RINGMASTER_CERTS_DIR, value: /certs }
            {{- else }}
            - { name: RINGMASTER_INSECURE, value: "true" }
            {{- end }}
            {{- range $name, $value := .Values.env }}
            {{- if kindIs "map" $value }}
            - { name: {{ $name }}, valueFrom: {{ toJson $value }} }
            {{- else }}
            - { name: {{ $name }}, value: {{ $value | quote }} }
            {{- end }}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - { name: api, containerPort: 7420 }
            - { name: peer, containerPort: 7421 }
            - { name: gossip, containerPort: 7422 }
            - { name: gossip-udp, containerPort: 7422, protocol: UDP }
          # Without a liveness probe: a node that fails ends its process.
          readinessProbe:
            httpGet: { path: "/readyz?serving", port: api, scheme: {{ ternary "HTTPS" "HTTP" .Values.tls.enabled }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            # Calls may arrive until all machines know that the pod stops.
            preStop: { sleep: { seconds: 5 } }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: certs, mountPath: /certs, readOnly: true }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: certs
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: {{ .Values.tls.secret }} }
              {{- with .Values.tls.gossipSecret }}
              - secret: { name: {{ . }} }
              {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
