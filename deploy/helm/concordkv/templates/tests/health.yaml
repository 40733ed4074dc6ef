{{- $name := include "concordkv.name" . }}
{{- /* `kubectl apply` would start this pod before the cluster exists. */}}
{{- if .installed.visible }}
apiVersion: v1
kind: Pod
{{- $annotations := merge (include "concordkv.hookAnnotations" (list "test" 0) | fromYaml) (.Values.podAnnotations | default dict) }}
{{ include "concordkv.metadata" (list . (print $name "-test") (dict "annotations" $annotations "labels" (include "concordkv.podLabels" (list . "job") | fromYaml))) }}
spec:
  restartPolicy: Never
  {{- include "concordkv.pod" . | nindent 2 }}
    {{- include "concordkv.certificateVolume" (list . "root" false) | nindent 4 }}
  initContainers:
    {{- include "concordkv.step" (list . "setup" (include "concordkv.setupCommand" . | fromJsonArray)) | nindent 4 }}
  containers:
    {{- include "concordkv.step" (list . "health" (list "concord" "endpoint" "health" "--cluster")) | nindent 4 }}
{{- end }}
