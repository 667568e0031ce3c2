{{- if (.Values.tls.certManager | default dict).enabled }}
{{- $name := include "ringmaster.name" . }}
{{- $issuer := .Values.tls.certManager.issuerRef }}
{{- $_ := required "tls.certManager needs issuerRef.name" ($issuer | default dict).name }}
{{- include "ringmaster.claim" (list . (print "secret " .Values.tls.secret) "tls.secret") }}
{{- $addresses := list "127.0.0.1" }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "ringmaster.metadata" (dict "root" .) | nindent 2 }}
spec:
  secretName: {{ toYaml .Values.tls.secret }}
  issuerRef: {{- toYaml $issuer | nindent 4 }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  # The first names identify the nodes.
  dnsNames:
    {{- range until (include "ringmaster.count" (list . "replicas" 3 "nodes") | int) }}
    - "{{ $name }}-{{ . }}"
    {{- end }}
    {{- range include "ringmaster.hosts" (list . .Release.Namespace) | splitList "," }}
    {{- if regexMatch "^([0-9]+\\.){3}[0-9]+$|:" . }}
    {{- $addresses = append $addresses . }}
    {{- else }}
    - {{ quote . }}
    {{- end }}
    {{- end }}
    - "*.{{ $name }}-nodes.{{ .Release.Namespace }}.svc"
    - localhost
  # 127.0.0.1 is for kubectl port-forward, and for commands in a pod.
  ipAddresses: {{ uniq $addresses | toJson }}
{{- end }}
