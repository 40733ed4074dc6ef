{{- /* A pod that runs containers in order: (list . CONTAINERS). Each step can be repeated. */}}
{{- define "concordkv.setupPod" -}}
{{- $ := first . -}}
metadata:
  {{- include "concordkv.jobMetadata" $ | nindent 2 }}
spec:
  restartPolicy: OnFailure
  {{- include "concordkv.pod" $ | nindent 2 }}
    {{- include "concordkv.certificateVolume" (list $ "root" false) | nindent 4 }}
  {{- with last . | initial }}
  initContainers:
    {{- join "\n" . | nindent 4 }}
  {{- end }}
  containers:
    {{- last . | last | nindent 4 }}
{{- end }}

{{- define "concordkv.setupChecksum" -}}
{{ list (include "concordkv.setupCommand" .) (and .Values.backup.target .Values.backup) .Values.replicas | toJson | sha256sum }}
{{- end }}

{{- /* A step that fails once other values are applied: (list . NAME COMMAND). An unfinished Job outlives its values. */}}
{{- define "concordkv.fencedStep" -}}
{{- $ := first . -}}
{{- $fence := list "sh" "-c" ($.Files.Get "files/fence.sh") "fence" (include "concordkv.setupChecksum" $) -}}
{{- $source := dict "configMapKeyRef" (dict "name" (print $.installed.name "-setup-checksum") "key" "checksum") -}}
{{ include "concordkv.step" (list $ (index . 1) (concat $fence (last .)) (dict "name" "SETUP_CHECKSUM" "valueFrom" $source)) }}
{{- end }}

{{- $name := include "concordkv.name" . }}
apiVersion: v1
kind: ConfigMap
{{ include "concordkv.metadata" (list . (print $name "-setup-checksum") dict) }}
data:
  checksum: {{ include "concordkv.setupChecksum" . | quote }}

{{- /* The wait for a quorum is a separate step, so that the fence is checked after it. */}}
{{- $quorum := include "concordkv.fencedStep" (list . "quorum" (list "concord" "member" "list")) }}
{{- $steps := list $quorum (include "concordkv.fencedStep" (list . "setup" (append (include "concordkv.setupCommand" . | fromJsonArray) "--yes"))) }}
{{- $firstSteps := $steps }}
{{- with .Values.backup }}
{{- if .target }}
{{- $schedule := list "concord" "backup" "schedule" "chart" "--yes" (print "--every=" .every) (print "--keep=" .keep) (print "--prove-every=" .proveEvery) }}
{{- $steps = include "concordkv.fencedStep" (list $ "schedule" $schedule) | append $steps }}
{{- if .adopt }}
{{- $schedule = append $schedule "--adopt" }}
{{- end }}
{{- $firstSteps = include "concordkv.fencedStep" (list $ "schedule" $schedule) | append $firstSteps }}
{{- end }}
{{- end }}

{{- /* An upgrade repeats the first setup only if the installation has not completed it. */}}
{{- $isFirst := or .Release.IsInstall (and .installed.visible (not .installed.statefulSet) (not .installed.claims)) }}
{{- range .installed.jobs }}
{{- if and (regexMatch (printf "^%s-(init|first)-" $name) .metadata.name) (not (dig "status" "succeeded" 0 .)) }}
{{- $isFirst = true }}
{{- end }}
{{- end }}

{{- if and $isFirst (include "concordkv.bootstraps" .) }}
{{- $pod := include "concordkv.setupPod" (list . $firstSteps) }}
{{- $await := list "sh" "-c" (.Files.Get "files/await-setup.sh") "await" (.Values.backup.target | default "") }}
{{- $steps = include "concordkv.fencedStep" (list . "await" $await) | prepend $steps }}
---
# Not a hook: with --wait, hooks start after all pods are ready, and an application may need the cluster for that.
apiVersion: batch/v1
kind: Job
{{ include "concordkv.metadata" (list . (printf "%s-first-%s" $name (print $pod .Release.Revision | sha256sum | trunc 8)) dict) }}
spec:
  backoffLimit: 100
  template:
    {{- $pod | nindent 4 }}
{{- end }}

{{- /*
The hook runs after all objects are applied, so a failed upgrade changes no permission.
Its last step removes the members whose pods were deleted without the hook for a scale-down.
In a rendering, that hook always runs, and covers deleted pods.
*/}}
{{- if .installed.visible }}
{{- $steps = include "concordkv.fencedStep" (list . "shrink" (list "concord" "member" "shrink" (toString (int .Values.replicas)) "--yes")) | append $steps }}
{{- end }}
{{- include "concordkv.hook" (dict "root" . "name" "setup" "events" "post-install,post-upgrade,post-rollback" "weight" 0 "retries" 8
  "pod" (include "concordkv.setupPod" (list . $steps))) }}
