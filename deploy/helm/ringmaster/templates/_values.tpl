{{- /*
Helm reads each number in a values file as a float, and with --reuse-values also those of an earlier --set. A template would print
20270104 as 2.0270104e+07, so every value that may be a number goes through this file.
*/ -}}

{{- /* A value as text. Takes a list: its name, and the value. */ -}}
{{- define "ringmaster.text" -}}
{{- $value := last . -}}
{{- if not (kindIs "float64" $value) -}}
{{- $value -}}
{{- else if or (ge $value 9007199254740992.0) (le $value -9007199254740992.0) -}}
{{- fail (printf "%s is a number with too many digits; put it in quotes, or use --set-string" (first .)) -}}
{{- else -}}
{{- toJson $value -}}
{{- end -}}
{{- end }}

{{- /* A whole number. Takes a list: the root, the value's name, its default, and its unit. */ -}}
{{- define "ringmaster.count" -}}
{{- $name := index . 1 -}}
{{- $value := index (first .).Values $name -}}
{{- $text := include "ringmaster.text" (list $name (ternary (index . 2) $value (kindIs "invalid" $value))) -}}
{{- if not (regexMatch "^(0|[1-9][0-9]{0,8})$" $text) -}}
{{- fail (printf "%s is %q; write a number of %s, such as %d" $name $text (last .) (index . 2)) -}}
{{- end -}}
{{- $text -}}
{{- end }}

{{- /* The node's container in the installed release, as JSON. It is empty without a cluster, as in 'helm template'. */ -}}
{{- define "ringmaster.installed" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ringmaster.name" .) -}}
{{- dig "spec" "template" "spec" "containers" (list dict) $set | first | toJson -}}
{{- end }}

{{- /*
Refuses a number that may have been written differently: 1.10 arrives as 1.1. An upgrade may keep one that the release already has.
Takes a dict: root, the value's name, its text, and whether it is installed.
*/ -}}
{{- define "ringmaster.refuseNumber" -}}
{{- if not (and .root.Release.IsUpgrade (or .installed (eq (include "ringmaster.installed" .root) "{}"))) -}}
{{- fail (printf "%s was read as the number %s, which may not be what you wrote; put it in quotes, or use --set-string" .name .text) -}}
{{- end -}}
{{- end }}

{{- /* The container's image and pull policy. */ -}}
{{- define "ringmaster.image" -}}
{{- $installed := include "ringmaster.installed" . | fromJson -}}
{{- $tag := include "ringmaster.text" (list "image.tag" .Values.image.tag) -}}
{{- if and (regexMatch ":[^/]*$" .Values.image.repository) (not (regexMatch "@[a-z0-9]+$" .Values.image.repository)) -}}
{{- fail "image.repository ends with a tag; put that in image.tag" -}}
{{- end -}}
{{- $image := printf "%s:%s" .Values.image.repository $tag -}}
{{- if kindIs "float64" .Values.image.tag -}}
{{- include "ringmaster.refuseNumber" (dict "root" . "name" "image.tag" "text" $tag "installed" (get $installed "image" | hasSuffix (print ":" $tag))) -}}
{{- end -}}
{{- $policy := ternary "Always" "IfNotPresent" (eq $tag "latest") -}}
{{- /* Earlier charts did not pull latest, which may exist only on the machines. */ -}}
{{- if and (eq (get $installed "image") $image) (eq (get $installed "imagePullPolicy") "IfNotPresent") -}}
{{- $policy = "IfNotPresent" -}}
{{- end -}}
image: {{ quote $image }}
imagePullPolicy: {{ .Values.image.pullPolicy | default $policy }}
{{- end }}

{{- /*
Refuses a name in extraVolumes that the pod already has. Kubernetes would ignore such a volume, or create no pod.
*/ -}}
{{- define "ringmaster.checkVolumes" -}}
{{- $taken := dict "data" true "tmp" true "certs" .Values.tls.enabled "public-cert" .Values.tls.publicSecret -}}
{{- $_ := set $taken "pod-files" (include "ringmaster.hasPodFiles" .) -}}
{{- range .Values.extraVolumes -}}
{{- $name := toString .name -}}
{{- if get $taken $name -}}
{{- fail (printf "extraVolumes: the pod already has a volume named %q; choose another name, also in extraVolumeMounts" $name) -}}
{{- end -}}
{{- $_ := set $taken $name true -}}
{{- end -}}
{{- end }}
