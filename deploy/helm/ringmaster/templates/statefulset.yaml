{{- $name := include "ringmaster.name" . -}}
{{- include "ringmaster.claim" (list . (print "StatefulSet " $name) "fullnameOverride") -}}
{{- include "ringmaster.checkRename" . -}}
{{- include "ringmaster.checkVolumes" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "ringmaster.metadata" (dict "root" .) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ include "ringmaster.count" (list . "replicas" 3 "nodes") }}
  # A new cluster forms when all its nodes run, so no pod may wait for another to be ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Needs the feature gate MaxUnavailableStatefulSet. Without it, a rollout deletes a pod
    # although one with a lower number is down; RINGMASTER_STOP_WAIT covers that.
    rollingUpdate: { maxUnavailable: 1 }
  selector:
    matchLabels: {{- include "ringmaster.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ringmaster.labels" (list . .Values.podLabels) | nindent 8 }}
      {{- with include "ringmaster.merge" (list .Values.commonAnnotations .Values.podAnnotations) | fromJson }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # --stop-wait, the longer of --task-handover and --drain-timeout, and a minute for the preStop pause and the shutdown.
      terminationGracePeriodSeconds: {{ include "ringmaster.gracePeriod" . }}
      automountServiceAccountToken: {{ .Values.automountServiceAccountToken | default false }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      # The variables that Kubernetes adds for services look like settings of the node.
      enableServiceLinks: false
      securityContext:
        {{- with .Values.podSecurityContext }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{- toYaml . | nindent 10 }}
          {{- if not (hasKey . "labelSelector") }}
          labelSelector:
            matchLabels: {{- include "ringmaster.selector" $ | nindent 14 }}
          {{- end }}
        {{- else }}
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "ringmaster.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: {{ include "ringmaster.containerName" . }}
          {{- include "ringmaster.image" . | nindent 10 }}
          args: [node]
          env: {{- include "ringmaster.env" . | nindent 12 }}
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
            {{- with .Values.securityContext }}
            {{- toYaml . | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: certs, mountPath: /certs, readOnly: true }
            {{- end }}
            {{- if .Values.tls.publicSecret }}
            - { name: public-cert, mountPath: /public-cert, readOnly: true }
            {{- end }}
            {{- if include "ringmaster.hasPodFiles" . }}
            - { name: pod-files, mountPath: /pods, readOnly: true }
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
              - secret: { name: {{ required "tls.secret must name a secret" .Values.tls.secret | toYaml }} }
              {{- with .Values.tls.gossipSecret }}
              - secret: { name: {{ toYaml . }} }
              {{- end }}
        {{- end }}
        {{- with .Values.tls.publicSecret }}
        - { name: public-cert, secret: { secretName: {{ toYaml . }}, defaultMode: 0440 } }
        {{- end }}
        {{- if include "ringmaster.hasPodFiles" . }}
        - { name: pod-files, configMap: { name: {{ $name }}-pods } }
        {{- end }}
  {{- /* Kubernetes rejects any change here, including labels. */}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ toYaml . }}
        {{- end }}
        resources:
          requests:
            storage: {{ toYaml .Values.storage.size }}
