{{- with .Values.zones }}
# The pods of a StatefulSet share their variables, so each reads its zone from a configuration file with its name.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "ringmaster.metadata" (dict "root" $ "suffix" "-zones") | nindent 2 }}
data:
  {{- /* A pod that is being removed may still restart, so its file stays as long as its zone is listed. */}}
  {{- range $i := until (max (len .) (include "ringmaster.count" (list $ "replicas" 3 "nodes")) | int) }}
  {{- $zone := "" }}
  {{- if lt $i (len $.Values.zones) }}{{ $zone = index $.Values.zones $i }}{{ end }}
  {{ include "ringmaster.name" $ }}-{{ $i }}.yaml: {{ ternary (dict "zone" $zone) dict (ne $zone "") | toJson | quote }}
  {{- end }}
{{- end }}
