{{/*
Looks up the installed objects once, and stores these facts in .installed:
  visible       false under `helm template`, which cannot read the cluster
  position      the path of this dependency below the root chart; empty for the root chart
  name          the name of the StatefulSet
  statefulSet   the installed one, or an empty map
  pod           its pod template, or else one of its pods, or an empty map
  claims, jobs  the names of its volumes, and its Jobs
  others        the position of each other cluster of the release, by name
  checksum      identifies the values of a rendering; empty if visible
*/}}
{{- define "concordkv.lookUp" -}}
{{- if not .installed -}}
{{- $sets := lookup "apps/v1" "StatefulSet" .Release.Namespace "" -}}
{{- $position := regexReplaceAll "^[^/]*/|charts/|/?templates$" .Template.BasePath "" -}}
{{- $setsByName := dict -}}
{{- range $sets.items -}}
{{- if eq "concordkv" (dig "metadata" "labels" "app.kubernetes.io/name" "" .) -}}
{{- $_ := set $setsByName .metadata.name . -}}
{{- end -}}
{{- end -}}
{{- $claims := dict -}}
{{- $hasVolumes := false -}}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
{{- if regexMatch "^data-.+-[0-9]+$" .metadata.name -}}
{{- $owner := regexReplaceAll "^data-(.+)-[0-9]+$" .metadata.name "${1}" -}}
{{- $_ := append (get $claims $owner | default list) .metadata.name | set $claims $owner -}}
{{- $hasVolumes = or $hasVolumes (and (eq $owner $.Release.Name) (eq "concordkv" (dig "metadata" "labels" "app.kubernetes.io/name" "" .))) -}}
{{- end -}}
{{- end -}}

{{- $name := .Release.Name -}}
{{- if .Values.fullnameOverride -}}
{{- $name = .Values.fullnameOverride -}}
{{- else if .Values.nameOverride -}}
{{- $name = printf "%s-%s" $name .Values.nameOverride -}}
{{- else if $position -}}
{{- /* A dependency that was installed under the bare release name keeps it. */ -}}
{{- $qualified := printf "%s-%s" $name (.Chart.Name | lower | replace "_" "-") -}}
{{- $holder := dig $name "metadata" "annotations" "concordkv/dependency" "" $setsByName -}}
{{- $isBare := and (or $hasVolumes (hasKey $setsByName $name)) (has $holder (list "" $position)) -}}
{{- if or (not $isBare) (hasKey $setsByName $qualified) (hasKey $claims $qualified) -}}
{{- $name = $qualified -}}
{{- end -}}
{{- /* Such a dependency could not be rendered twice with generated certificates. */ -}}
{{- if and (not $sets) (ne .Values.tls.source "helm") -}}
{{- fail (printf "set %s.fullnameOverride to the name of the installed StatefulSet, such as %s, or to %s for a new cluster: a rendering cannot look it up" .Chart.Name .Release.Name $qualified) -}}
{{- end -}}
{{- end -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$" $name) -}}
{{- fail (printf "the name %s must begin with a letter, and have at most 45 letters, digits and hyphens. Rename the release, or set fullnameOverride" $name) -}}
{{- end -}}

{{- $others := dict -}}
{{- range $other, $set := omit $setsByName $name -}}
{{- $annotations := $set.metadata.annotations | default dict -}}
{{- if eq (get $annotations "meta.helm.sh/release-name") $.Release.Name -}}
{{- $_ := get $annotations "concordkv/dependency" | set $others $other -}}
{{- end -}}
{{- end -}}
{{- /* All charts of a release share the map .Release. */ -}}
{{- $key := print "concordkv/" $name -}}
{{- if and (hasKey .Release $key) (ne (get .Release $key) $position) -}}
{{- fail (printf "two dependencies have the name %s. Set a different fullnameOverride for the new one" $name) -}}
{{- end -}}
{{- $_ := set .Release $key $position -}}

{{- $jobs := list -}}
{{- range (lookup "batch/v1" "Job" .Release.Namespace "").items -}}
{{- if eq $name (dig "metadata" "labels" "app.kubernetes.io/instance" "" .) -}}
{{- $jobs = append $jobs . -}}
{{- end -}}
{{- end -}}
{{- $pod := dig $name "spec" "template" dict $setsByName -}}
{{- range get $claims $name | default list -}}
{{- /* A volume expansion deletes the StatefulSet, and keeps its pods. */ -}}
{{- $pod = or $pod (lookup "v1" "Pod" $.Release.Namespace (trimPrefix "data-" .)) -}}
{{- end -}}
{{- $_ := set . "installed" (dict "pod" $pod "visible" (not (empty $sets)) "position" $position "name" $name "jobs" $jobs "others" $others
  "checksum" (empty $sets | ternary (list .Chart.Version .Values | toJson | sha256sum) "")
  "statefulSet" (get $setsByName $name | default dict) "claims" (get $claims $name | default list)) -}}
{{- end -}}
{{- end }}

{{/*
"true" if the release may found a cluster. A rendering is always an installation, and is applied repeatedly.
After the loss of the volumes, it would found an empty cluster, so it needs an explicit request.
*/}}
{{- define "concordkv.bootstraps" -}}
{{- include "concordkv.lookUp" . -}}
{{- $isRendering := or (not .installed.visible) (and .Release.IsInstall .installed.statefulSet) -}}
{{- $enabled := toString .Values.bootstrap.enabled -}}
{{- if or (eq $enabled "true") (and (eq $enabled "auto") (not $isRendering)) }}true{{ end -}}
{{- end }}
