{{/* The annotations of a hook, as YAML: (list EVENTS WEIGHT). */}}
{{- define "concordkv.hookAnnotations" -}}
helm.sh/hook: {{ first . }}
helm.sh/hook-weight: {{ last . | quote }}
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{/*
A Job that is a hook: (dict "root" . "name" SUFFIX "events" EVENTS "weight" WEIGHT "retries" COUNT "pod" YAML).
With "rules", it gets a service account with these permissions. Every upgrade creates them, also if the Job runs only
for a rollback: Helm leaves a release pending if a rollback may not create a Role.

`kubectl apply` treats a hook as an ordinary Job, which can neither change nor run again. So in a rendering,
its name follows its content, and it is deleted soon after its end.
*/}}
{{- define "concordkv.hook" -}}
{{- $ := .root -}}
{{- $name := printf "%s-%s" (include "concordkv.name" $) .name -}}
{{- $pod := fromYaml .pod -}}
{{- with $pod.Error }}{{ fail . }}{{ end -}}
{{- if .rules }}
{{- $_ := set $pod.spec "automountServiceAccountToken" true }}
{{- if dig "create" true ($.Values.rbac | default dict) }}
{{- $annotations := include "concordkv.hookAnnotations" (list (append (splitList "," .events) "pre-upgrade" | uniq | join ",") (sub .weight 1)) | fromYaml }}
{{- $metadata := include "concordkv.metadata" (list $ $name (dict "annotations" $annotations)) }}
---
apiVersion: v1
kind: ServiceAccount
{{ $metadata }}
{{- with (lookup "v1" "ServiceAccount" $.Release.Namespace ($pod.spec.serviceAccountName | default "default")).imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- $_ := set $pod.spec "serviceAccountName" $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ $metadata }}
rules: {{ toJson .rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}}]
{{- else if $.Values.rbac.serviceAccountName }}
{{- $_ := set $pod.spec "serviceAccountName" $.Values.rbac.serviceAccountName }}
{{- end }}
{{- end }}
{{- if not $.installed.visible }}
{{- $name = printf "%s-%s" $name (toJson $pod | sha256sum | trunc 8) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
{{ include "concordkv.metadata" (list $ $name (dict "annotations" (include "concordkv.hookAnnotations" (list .events .weight) | fromYaml))) }}
spec:
  backoffLimit: {{ .retries }}
  {{- if not $.installed.visible }}
  ttlSecondsAfterFinished: 30
  {{- end }}
  template:
    {{- toYaml $pod | nindent 4 }}
{{- end }}

{{/* A pod that only calls the API server: (list . NAME COMMAND). It needs no other object of the release. */}}
{{- define "concordkv.apiPod" -}}
{{- $ := first . -}}
metadata:
  {{- include "concordkv.jobMetadata" $ | nindent 2 }}
spec:
  restartPolicy: Never
  {{- include "concordkv.basePod" $ | nindent 2 }}
  containers:
    {{- include "concordkv.command" . | nindent 4 }}
      {{- include "concordkv.baseContainer" $ | nindent 6 }}
{{- end }}
