{{- define "concordkv.initPod" -}}
{{- $init := list "concord" "cluster" "init" (printf "--members=%d" (int .Values.replicas)) "--wait=300" -}}
{{- range $name, $value := include "concordkv.peerSettings" . | fromYaml | merge (pick .Values.settings "peer-transport") -}}
{{- $init = printf "--%s=%s" $name $value | append $init -}}
{{- end -}}
metadata:
  {{- include "concordkv.jobMetadata" . | nindent 2 }}
spec:
  restartPolicy: OnFailure
  {{- include "concordkv.pod" . | nindent 2 }}
    {{- include "concordkv.certificateVolume" (list . "root" false) | nindent 4 }}
    {{- include "concordkv.certificateVolume" (list . "member" false) | nindent 4 }}
  containers:
    {{- include "concordkv.step" (list . "init" $init) | nindent 4 }}
        - {name: member-tls, mountPath: /tls/member, readOnly: true}
{{- end }}

{{- $name := include "concordkv.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $pod := "" }}

{{- /* A completed job stays in the release unchanged, so that no rollback runs it again. */}}
{{- $hasJob := false }}
{{- range .installed.jobs }}
{{- if and (not $.Release.IsInstall) (hasPrefix (print $name "-init-") .metadata.name) }}
{{- $hasJob = true }}
{{- if dig "status" "succeeded" 0 . }}
{{- $pod = get .metadata.annotations "concordkv/pod" | b64dec }}
{{- end }}
{{- end }}
{{- end }}

{{- /* An upgrade founds the cluster only if the installation has not got that far. */}}
{{- if and (not $pod) (include "concordkv.bootstraps" .) (or .Release.IsInstall $hasJob (not .installed.statefulSet)) }}

{{- /* `cluster init` sees only the volumes that have a pod. The others may hold a cluster. */}}
{{- $used := 0 }}
{{- $unused := list }}
{{- range .installed.claims }}
{{- if lt (splitList "-" . | last | atoi) $replicas }}
{{- $used = add1 $used }}
{{- else }}
{{- $unused = append $unused . }}
{{- end }}
{{- end }}
{{- if not $unused }}
{{- $pod = include "concordkv.initPod" . }}
{{- else if lt (int $used) $replicas }}
{{- fail (printf "the volumes %s may hold an earlier cluster. To continue it, set replicas to its size. For a new cluster, delete them" (join ", " $unused)) }}
{{- end }}
{{- end }}

{{- if $pod }}
# Not a hook: with --wait, hooks start after the pods are ready, and the pods wait for this job.
# A job cannot be changed, so its name follows its content.
apiVersion: batch/v1
kind: Job
{{ include "concordkv.metadata" (list . (printf "%s-init-%s" $name (sha256sum $pod | trunc 8)) (dict "annotations" (dict "concordkv/pod" (b64enc $pod)))) }}
spec:
  backoffLimit: 100
  template:
    {{- $pod | nindent 4 }}
{{- end }}
