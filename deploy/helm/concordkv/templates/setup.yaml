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

{{- $name := include "concordkv.name" . }}
{{- $steps := list (include "concordkv.step" (list . "setup" (append (include "concordkv.setupCommand" . | fromJsonArray) "--yes"))) }}
{{- $firstSteps := $steps }}
{{- with .Values.backup }}
{{- if .target }}
{{- $schedule := list "concord" "backup" "schedule" "chart" "--yes" (print "--every=" .every) (print "--keep=" .keep) (print "--prove-every=" .proveEvery) }}
{{- $steps = include "concordkv.step" (list $ "schedule" $schedule) | append $steps }}
{{- if .adopt }}
{{- $schedule = append $schedule "--adopt" }}
{{- end }}
{{- $firstSteps = include "concordkv.step" (list $ "schedule" $schedule) | append $firstSteps }}
{{- end }}
{{- end }}

{{- /* An upgrade repeats the first setup only if the installation has not completed it. */}}
{{- $isFirst := or .Release.IsInstall (and .installed.visible (not .installed.statefulSet) (not .installed.claims)) }}
{{- range .installed.jobs }}
{{- if and (regexMatch (printf "^%s-(init|first)-" $name) .metadata.name) (not (dig "status" "succeeded" 0 .)) }}
{{- $isFirst = true }}
{{- end }}
{{- end }}

{{- if and $isFirst .Values.bootstrap.enabled }}
{{- $pod := include "concordkv.setupPod" (list . $firstSteps) }}
{{- $await := list "sh" "-c" (.Files.Get "files/await-setup.sh") "await" (.Values.backup.target | default "") }}
{{- $steps = include "concordkv.step" (list . "await" $await) | prepend $steps }}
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
*/}}
{{- $steps = include "concordkv.step" (list . "shrink" (list "concord" "member" "shrink" (toString (int .Values.replicas)) "--yes")) | append $steps }}
{{- include "concordkv.hook" (dict "root" . "name" "setup" "events" "post-install,post-upgrade,post-rollback" "weight" 0 "retries" 8
  "pod" (include "concordkv.setupPod" (list . $steps))) }}
