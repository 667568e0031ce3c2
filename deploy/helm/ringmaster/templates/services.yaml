{{- $service := .Values.service | default dict -}}
{{- $type := $service.type | default "ClusterIP" -}}
# For clients. Only ready pods receive calls.
apiVersion: v1
kind: Service
metadata: {{- include "ringmaster.metadata" (dict "root" . "labels" $service.labels "annotations" $service.annotations) | nindent 2 }}
spec:
  {{- /* Without a type, an upgrade keeps one that was set with kubectl. */}}
  {{- if ne $type "ClusterIP" }}
  type: {{ $type }}
  {{- with $service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- end }}
  {{- if eq $type "LoadBalancer" }}
  {{- with $service.loadBalancerClass }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{- include "ringmaster.selector" . | nindent 4 }}
  ports:
    - name: api
      port: {{ $service.port | default 7420 | int }}
      targetPort: api
      {{- if and $service.nodePort (ne $type "ClusterIP") }}
      nodePort: {{ int $service.nodePort }}
      {{- end }}
---
# For the nodes: one name for all pods, and one for each.
apiVersion: v1
kind: Service
metadata: {{- include "ringmaster.metadata" (dict "root" . "suffix" "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "ringmaster.selector" . | nindent 4 }}
  ports:
    - { name: api, port: 7420, targetPort: api }
    - { name: peer, port: 7421, targetPort: peer }
    - { name: gossip, port: 7422, targetPort: gossip }
    - { name: gossip-udp, port: 7422, protocol: UDP, targetPort: gossip-udp }
