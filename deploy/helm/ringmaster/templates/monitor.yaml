{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
# Selects pods, not a Service: each node is one target, also while it is not ready.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "ringmaster.metadata" (dict "root" . "labels" $monitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "ringmaster.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: api
      path: /metrics
      {{- range $key, $value := pick $monitor "interval" "scrapeTimeout" "relabelings" "metricRelabelings" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- if .Values.tls.enabled }}
      {{- $secret := required "podMonitor.secret must name a secret with ca.crt, client.crt and client.key; 'ringmaster certs client prometheus --role viewer' creates these files" $monitor.secret | quote }}
      scheme: https
      tlsConfig:
        # Prometheus dials the pod's IP address, which a shared certificate lacks.
        serverName: {{ include "ringmaster.name" . }}.{{ .Release.Namespace }}.svc
        ca: { secret: { name: {{ $secret }}, key: ca.crt } }
        cert: { secret: { name: {{ $secret }}, key: client.crt } }
        keySecret: { name: {{ $secret }}, key: client.key }
      {{- end }}
{{- end }}
