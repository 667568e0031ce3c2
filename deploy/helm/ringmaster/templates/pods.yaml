{{- if include "ringmaster.hasPodFiles" . }}
{{- $zones := .Values.zones | default list }}
# The pods of a StatefulSet share their variables, so each reads its own settings from the file with its name.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "ringmaster.metadata" (dict "root" . "suffix" "-pods") | nindent 2 }}
data:
  {{- range $i := until (include "ringmaster.count" (list . "replicas" 3 "nodes") | int) }}
  {{- $zone := "" }}
  {{- if lt $i (len $zones) }}{{ $zone = index $zones $i }}{{ end }}
  {{ include "ringmaster.name" $ }}-{{ $i }}.yaml: {{ ternary (dict "zone" $zone) dict (ne $zone "") | toJson | quote }}
  {{- end }}
{{- end }}
