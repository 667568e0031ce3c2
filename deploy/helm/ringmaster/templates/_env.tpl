{{- /*
Not empty if each pod needs a configuration file with its name. Zones need that. So does a single pod: it expects only itself,
so a pod that 'kubectl scale' adds could form a second cluster behind the same Service. Without a file, that pod does not start.
*/ -}}
{{- define "ringmaster.hasPodFiles" -}}
{{- $single := eq (include "ringmaster.count" (list . "replicas" 3 "nodes")) "1" -}}
{{- if or .Values.zones (and $single (ne (include "ringmaster.count" (list . "expect" 3 "nodes")) "1")) }}yes{{ end -}}
{{- end }}

{{- /* The chart's own variables, one on each line. */ -}}
{{- define "ringmaster.ownEnv" -}}
{{- $name := include "ringmaster.name" . -}}
- { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
- { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
- { name: RINGMASTER_NAME, value: $(POD_NAME) }
- { name: RINGMASTER_EXPECT, value: "{{ include "ringmaster.expect" . }}" }
- { name: RINGMASTER_JOIN, value: "{{ $name }}-nodes:7422" }
- { name: RINGMASTER_ADVERTISE, value: $(POD_NAME).{{ $name }}-nodes.$(POD_NAMESPACE).svc }
{{- /* The pod's name may have the address of the previous pod for a while. */}}
- { name: RINGMASTER_GOSSIP_ADVERTISE, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
{{- /* Kubernetes 1.35 and later copies this label from the machine to the pod. */}}
- { name: RINGMASTER_ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
{{- if include "ringmaster.hasPodFiles" . }}
- { name: RINGMASTER_CONFIG, value: /pods/$(POD_NAME).yaml }
{{- end }}
- { name: RINGMASTER_STOP_WAIT, value: "{{ include "ringmaster.count" (list . "stopWaitSeconds" 600 "seconds") }}s" }
- { name: RINGMASTER_TASK_HANDOVER, value: "{{ include "ringmaster.count" (list . "taskHandoverSeconds" 300 "seconds") }}s" }
{{- if .Values.tls.enabled }}
{{- /* With a cluster secret, each node issues its own certificate. Without one, the nodes share those in /certs. */}}
- { name: RINGMASTER_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: {{ toYaml .Values.tls.secret }}, key: cluster-secret, optional: true } } }
- { name: RINGMASTER_CERT_HOSTS, value: {{ include "ringmaster.hosts" (list . "$(POD_NAMESPACE)") | quote }} }
- { name: RINGMASTER_CERTS_DIR, value: /certs }
{{- if .Values.tls.publicSecret }}
- { name: RINGMASTER_PUBLIC_CERT, value: /public-cert/tls.crt }
- { name: RINGMASTER_PUBLIC_KEY, value: /public-cert/tls.key }
{{- end }}
{{- else }}
{{- if .Values.tls.publicSecret }}{{ fail "tls.publicSecret needs tls.enabled" }}{{ end }}
- { name: RINGMASTER_INSECURE, value: "true" }
{{- end }}
{{- end }}

{{- /* One variable of the value env. Takes a list: the root, and the variable's name. */ -}}
{{- define "ringmaster.variable" -}}
{{- $root := first . -}}
{{- $name := last . -}}
{{- $value := get $root.Values.env $name -}}
{{- if kindIs "map" $value -}}
- { name: {{ toJson $name }}, valueFrom: {{ toJson $value }} }
{{- else -}}
{{- $text := include "ringmaster.text" (list (print "env." $name) $value) -}}
{{- /* A node reads these two as numbers, so their spelling does not matter. */ -}}
{{- if and (kindIs "float64" $value) (not (regexMatch "^-?[0-9]+$" $text)) (not (has $name (list "RINGMASTER_TRACE_SAMPLE" "RINGMASTER_WEIGHT"))) -}}
{{- $installed := include "ringmaster.installed" $root | contains (dict "name" $name "value" (toString $value) | toJson) -}}
{{- include "ringmaster.refuseNumber" (dict "root" $root "name" (print "env." $name) "text" $text "installed" $installed) -}}
{{- $text = toString $value -}}
{{- end -}}
{{- /* Clients in the cluster need the Service's names too. */ -}}
{{- if eq $name "RINGMASTER_CERT_HOSTS" -}}
{{- $text = print (include "ringmaster.hosts" (list $root "$(POD_NAMESPACE)")) "," $text | splitList "," | compact | uniq | join "," -}}
{{- end -}}
- { name: {{ toJson $name }}, value: {{ quote $text }} }
{{- end -}}
{{- end }}

{{- /* All variables, each once: Helm 4 can't apply a name that repeats. A variable can refer only to those before it. */ -}}
{{- define "ringmaster.env" -}}
{{- $given := include "ringmaster.merge" (list .Values.env) | fromJson -}}
{{- $lines := list -}}
{{- range $line := include "ringmaster.ownEnv" . | splitList "\n" -}}
{{- $name := regexFind "[A-Z_]+" $line -}}
{{- if not (hasKey $given $name) -}}
{{- $lines = append $lines $line -}}
{{- else if hasPrefix "POD_" $name -}}
{{- $lines = append $lines (include "ringmaster.variable" (list $ $name)) -}}
{{- $given = omit $given $name -}}
{{- end -}}
{{- end -}}
{{- range $name, $_ := $given -}}
{{- $lines = append $lines (include "ringmaster.variable" (list $ $name)) -}}
{{- end -}}
{{- join "\n" $lines -}}
{{- end }}

{{- /*
Charts before 0.7.0 listed an overridden variable twice. Helm's patch from two entries to one deletes both, so that upgrade
replaces the container as a whole, by giving it another name. Those charts set no label helm.sh/chart.
*/ -}}
{{- define "ringmaster.containerName" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ringmaster.name" .) -}}
{{- $names := list -}}
{{- if and $set (not (dig "metadata" "labels" "helm.sh/chart" "" $set)) -}}
{{- range (include "ringmaster.installed" . | fromJson).env -}}
{{- $names = append $names .name -}}
{{- end -}}
{{- end -}}
{{- $repeats := ne (len $names) (len (uniq $names)) -}}
{{- /* If an upgrade added the override, only the previous manifest has both entries. */ -}}
{{- range include "ringmaster.ownEnv" . | splitList "\n" -}}
{{- $name := regexFind "[A-Z_]+" . -}}
{{- $repeats = or $repeats (and (has $name $names) (hasKey ($.Values.env | default dict) $name)) -}}
{{- end -}}
{{- ternary "ringmaster-node" "ringmaster" $repeats -}}
{{- end }}

{{- /* The seconds that a node may need to stop. */ -}}
{{- define "ringmaster.gracePeriod" -}}
{{- $stopWait := max (include "ringmaster.count" (list . "stopWaitSeconds" 600 "seconds")) (include "ringmaster.seconds" (list . "RINGMASTER_STOP_WAIT" 0)) -}}
{{- $handover := max (include "ringmaster.count" (list . "taskHandoverSeconds" 300 "seconds")) (include "ringmaster.seconds" (list . "RINGMASTER_TASK_HANDOVER" 300)) -}}
{{- $drain := max 30 (include "ringmaster.seconds" (list . "RINGMASTER_DRAIN_TIMEOUT" 30)) -}}
{{- add $stopWait (max $handover $drain) 60 -}}
{{- end }}

{{- /*
A duration in the value env, in whole seconds; 0 if env lacks it. It reads all that a node accepts, such as "1d 1.5h".
Takes a list: the root, the variable, and the node's default, which an empty variable selects.
*/ -}}
{{- define "ringmaster.seconds" -}}
{{- $root := first . -}}
{{- $name := index . 1 -}}
{{- $value := index ($root.Values.env | default dict) $name -}}
{{- $text := regexReplaceAll `[\s\v\x{85}\pZ]` (toString $value) "" | trimAll `"'“”‘’` -}}
{{- $units := dict "d" 86400 "h" 3600 "m" 60 "s" 1 "ms" 0.001 "us" 0.000001 "µs" 0.000001 "μs" 0.000001 "ns" 0.000000001 -}}
{{- $part := `([0-9]+\.?[0-9]*|\.[0-9]+)([dhms]|[muµμn]s)` -}}
{{- $seconds := 0 -}}
{{- if kindIs "invalid" $value -}}
{{- else if eq $text "" -}}
{{- $seconds = last . -}}
{{- else if regexMatch (printf `^\+?(%s)+$` $part) $text -}}
{{- range regexFindAll `[0-9.]+[^0-9.]+` $text -1 -}}
{{- $number := regexFind `[0-9.]+` . -}}
{{- $seconds = addf $seconds (mulf $number (get $units (trimPrefix $number .))) -}}
{{- end -}}
{{- else if not (regexMatch `^[-+]?0*\.?0+[a-z]*$` $text) -}}
{{- /* An upgrade may keep a reference that the release already has. */ -}}
{{- $isReference := or (kindIs "map" $value) (contains "$(" $text) -}}
{{- $installed := include "ringmaster.installed" $root -}}
{{- $isKept := or (eq $installed "{}") (contains (include "ringmaster.variable" (list $root $name) | fromYamlArray | first | toJson) $installed) -}}
{{- if not (and $isReference $root.Release.IsUpgrade $isKept) -}}
{{- fail (printf "env.%s sets how long a pod may take to stop, so the chart must be able to read it; write a duration such as 90s, 1h 30m or 1d" $name) -}}
{{- end -}}
{{- end -}}
{{- ceil $seconds | int64 -}}
{{- end }}

{{- /*
The number of nodes that form a new cluster. Half of the pods or fewer could form two. An upgrade that adds pods does not raise it,
because the cluster exists, and a new value would restart all pods.
*/ -}}
{{- define "ringmaster.expect" -}}
{{- $expect := include "ringmaster.count" (list . "expect" 3 "nodes") | int -}}
{{- $replicas := include "ringmaster.count" (list . "replicas" 3 "nodes") | int -}}
{{- $least := div $replicas 2 | add1 -}}
{{- range (include "ringmaster.installed" . | fromJson).env -}}
{{- if and $.Release.IsUpgrade (eq .name "RINGMASTER_EXPECT") .value -}}
{{- $least = min $least .value -}}
{{- end -}}
{{- end -}}
{{- min (max $expect $least) ($replicas | default $expect) -}}
{{- end }}
