{{- if .Values.tls.certManager.enabled }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ringmaster.labels" . | nindent 4 }}
spec:
  secretName: {{ .Values.tls.secret }}
  issuerRef: {{- toYaml .Values.tls.certManager.issuerRef | nindent 4 }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  # The first names identify the nodes.
  dnsNames:
    {{- range until (int .Values.replicas) }}
    - {{ $.Release.Name }}-{{ . }}
    {{- end }}
    - {{ .Release.Name }}
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc
    - "*.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc"
    - localhost
  # For kubectl port-forward.
  ipAddresses: [127.0.0.1]
{{- end }}
