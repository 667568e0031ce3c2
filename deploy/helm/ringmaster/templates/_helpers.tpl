{{- /*
With --reuse-values, Helm takes the defaults of the previous chart. So the templates must work without any value that a released chart lacks.
*/ -}}

{{- /* The name of the objects. */ -}}
{{- define "ringmaster.name" -}}
{{- .Values.fullnameOverride | default (include "ringmaster.releaseName" .) -}}
{{- end }}

{{- /*
The default name is that of the release, if Kubernetes accepts it: a Service's name starts with a letter and has no dots,
and a StatefulSet's name must leave room for a hash in a label. A release that exists under its own name keeps it.
*/ -}}
{{- define "ringmaster.releaseName" -}}
{{- $name := .Release.Name -}}
{{- if not (or (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) (lookup "v1" "Service" .Release.Namespace (print $name "-nodes"))) -}}
{{- if not (regexMatch "^[a-z]" $name) -}}
{{- $name = print "ringmaster-" $name -}}
{{- end -}}
{{- if or (contains "." $name) (gt (len $name) 52) -}}
{{- $name = printf "%s-%s" ($name | replace "." "-" | trunc 43) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- /*
Refuses a name that another use of this chart in the same parent has. A name from the alias would rename the objects of an existing
release where 'lookup' finds nothing, as in 'helm template'. All charts of a release share the map .Release.
Takes a list: the root, the object, and the value that names it.
*/ -}}
{{- define "ringmaster.claim" -}}
{{- $root := first . -}}
{{- $key := print "ringmaster claims " (index . 1) -}}
{{- $owner := get $root.Release $key | default $root.Template.BasePath -}}
{{- if ne $owner $root.Template.BasePath -}}
{{- fail (printf "%s and %s would both create the %s; set %s for the one that is new" (dir $owner) (dir $root.Template.BasePath) (index . 1) (last .)) -}}
{{- end -}}
{{- $_ := set $root.Release $key $owner -}}
{{- end }}

{{- /* Refuses an upgrade that would replace the cluster with an empty one. In a parent chart, the installed one may be a sibling's. */ -}}
{{- define "ringmaster.checkRename" -}}
{{- $default := include "ringmaster.releaseName" . -}}
{{- $name := include "ringmaster.name" . -}}
{{- if and .Release.IsUpgrade (ne $name $default) (not (contains "/charts/" .Template.BasePath)) -}}
{{- if and (lookup "v1" "Service" .Release.Namespace (print $default "-nodes")) (eq (include "ringmaster.installed" .) "{}") -}}
{{- fail (printf "fullnameOverride would replace the cluster %s with an empty one; remove it, or install another release" $default) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Kubernetes rejects any change of these labels. */ -}}
{{- define "ringmaster.selector" -}}
app.kubernetes.io/name: ringmaster
app.kubernetes.io/instance: {{ .Values.fullnameOverride | default .Release.Name | toYaml }}
{{- end }}

{{- /* Takes a list: the root, and the object's own labels. */ -}}
{{- define "ringmaster.labels" -}}
{{- $root := first . -}}
{{- $selector := include "ringmaster.selector" $root -}}
{{- $labels := include "ringmaster.merge" (list $root.Values.commonLabels (last .)) | fromJson -}}
{{- range $key, $value := fromYaml $selector -}}
{{- if and (hasKey $labels $key) (ne (get $labels $key) $value) -}}
{{- fail (printf "the label %s selects the release's pods and can't change; choose another key" $key) -}}
{{- end -}}
{{- $labels = omit $labels $key -}}
{{- end -}}
{{- $selector -}}
{{- with $labels }}{{ toYaml . | nindent 0 }}{{ end -}}
{{- end }}

{{- /* Merges a list of maps into JSON. Later maps win, and null removes a key. */ -}}
{{- define "ringmaster.merge" -}}
{{- $all := dict -}}
{{- range . -}}
{{- range $key, $value := . -}}
{{- $all = ternary (omit $all $key) (set $all $key $value) (kindIs "invalid" $value) -}}
{{- end -}}
{{- end -}}
{{- toJson $all -}}
{{- end }}

{{- /* An object's metadata. Takes a dict: root, and optionally the name's suffix, labels and annotations. */ -}}
{{- define "ringmaster.metadata" -}}
{{- $chart := print "ringmaster-" .root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-._" -}}
name: {{ print (include "ringmaster.name" .root) (.suffix | default "") | toYaml }}
{{- /* The manifests in deploy/kubernetes must fit any namespace. */}}
{{- if ne .root.Release.Namespace "default" }}
namespace: {{ toYaml .root.Release.Namespace }}
{{- end }}
labels: {{- include "ringmaster.labels" (list .root (merge (dict "helm.sh/chart" $chart) (.labels | default dict))) | nindent 2 }}
{{- with include "ringmaster.merge" (list .root.Values.commonAnnotations .annotations) | fromJson }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* The names of the Service, and tls.extraHosts, separated by commas. Takes a list: the root, and the namespace. */ -}}
{{- define "ringmaster.hosts" -}}
{{- $root := first . -}}
{{- $name := include "ringmaster.name" $root -}}
{{- $service := printf "%s.%s" $name (last .) -}}
{{- $domain := $root.Values.clusterDomain | default "cluster.local" | trimSuffix "." -}}
{{- concat (list $name $service (print $service ".svc") (print $service ".svc." $domain)) ($root.Values.tls.extraHosts | default list) | join "," -}}
{{- end }}
