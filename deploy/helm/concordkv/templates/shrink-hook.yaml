{{- /* Removes members before their pods are deleted, so that each keyspace keeps its quorum. */}}
{{- define "concordkv.shrinkPod" -}}
{{- $script := print (.Files.Get "files/api.sh") (.Files.Get "files/shrink.sh") -}}
{{- $hasRole := dig "create" true (.Values.rbac | default dict) -}}
metadata:
  {{- include "concordkv.jobMetadata" . | nindent 2 }}
spec:
  restartPolicy: Never
  {{- include "concordkv.basePod" . | nindent 2 }}
    {{- include "concordkv.certificateVolume" (list . "root" true) | nindent 4 }}
  containers:
    {{- include "concordkv.command" (list . "shrink" (list "sh" "-c" $script "shrink" .installed.name (toString (int .Values.replicas)) .installed.checksum $hasRole)) | nindent 4 }}
      env:
        {{- include "concordkv.jobVariables" . | nindent 8 }}
      {{- include "concordkv.baseContainer" . | nindent 6 }}
        - {name: root-tls, mountPath: /tls/root, readOnly: true}
{{- end }}

{{- $name := include "concordkv.name" . }}
{{- $replicas := int .Values.replicas }}
{{- /* A rollback runs the hook of its target revision, which cannot know the size at that time. */}}
{{- $events := "pre-upgrade,pre-rollback" }}
{{- with .installed.statefulSet }}
{{- if le (max .spec.replicas (dig "metadata" "annotations" "concordkv/replicas" 0 .)) $replicas }}
{{- $events = "pre-rollback" }}
{{- end }}
{{- end }}
{{- /* Helm cancels the Job of an abandoned scale-down when it runs the hook again. */}}
{{- range .installed.jobs }}
{{- if and (eq .metadata.name (print $name "-shrink")) (not (dig "status" "conditions" list .)) }}
{{- $events = "pre-upgrade,pre-rollback" }}
{{- end }}
{{- end }}
{{- include "concordkv.hook" (dict "root" . "name" "shrink" "events" $events "weight" 0 "retries" 2
  "pod" (include "concordkv.shrinkPod" .)
  "rules" (list
    (dict "verbs" (list "get") "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $name))
    (dict "verbs" (list "get") "apiGroups" (list "") "resources" (list "persistentvolumeclaims") "resourceNames" (list (printf "data-%s-%d" $name $replicas)))
    (dict "verbs" (list "get") "apiGroups" (list "") "resources" (list "pods") "resourceNames" (list (printf "%s-%d" $name $replicas))))) }}
