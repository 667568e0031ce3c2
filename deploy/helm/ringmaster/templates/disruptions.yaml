apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "ringmaster.metadata" (dict "root" .) | nindent 2 }}
spec:
  # A pod counts as available when its replicas have caught up.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ringmaster.selector" . | nindent 6 }}
