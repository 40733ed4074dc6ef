{{/* The part of a pod that members and jobs share. It ends with the list of volumes. */}}
{{- define "concordkv.basePod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- $pullSecrets := concat (.Values.image.pullSecrets | default list) (.Values.imagePullSecrets | default list) }}
{{- range (.Values.global).imagePullSecrets }}
{{- $pullSecrets = kindIs "string" . | ternary (dict "name" .) . | append $pullSecrets }}
{{- end }}
{{- range $key, $value := dict "imagePullSecrets" (uniq $pullSecrets) "serviceAccountName" (include "concordkv.serviceAccount" .) | merge (pick .Values "nodeSelector" "tolerations" "priorityClassName") }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
volumes:
  - name: tmp
    emptyDir: {sizeLimit: 256Mi}
{{- end }}

{{/* Adds the volumes of the values. A hook that runs before the release's objects exist cannot use them. */}}
{{- define "concordkv.pod" -}}
{{ include "concordkv.basePod" . }}
  {{- range .Values.volumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The volume with one secret of concordkv.certificates: (list . "root" OPTIONAL). */}}
{{- define "concordkv.certificateVolume" -}}
- name: {{ index . 1 }}-tls
  secret:
    secretName: {{ include "concordkv.name" (first .) }}-{{ index . 1 }}
    defaultMode: 288 # 0440
    optional: {{ last . }}
{{- end }}

{{/* The part that all containers share. It ends with the list of mounts. */}}
{{- define "concordkv.baseContainer" -}}
{{- with .Values.image -}}
image: {{ printf "%s:%s%s" .repository (.tag | default $.Chart.AppVersion) (empty .digest | ternary "" (print "@" .digest)) | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ mergeOverwrite $restricted (.Values.securityContext | default dict) | toJson }}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
{{- end }}

{{/* Adds root's certificate, and the variables and mounts of the values. */}}
{{- define "concordkv.container" -}}
{{- with .Values.envFrom -}}
envFrom: {{ toJson . }}
{{ end -}}
{{ include "concordkv.baseContainer" . }}
  - {name: root-tls, mountPath: /tls/root, readOnly: true}
  {{- range .Values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* Variables with which commands are root. */}}
{{- define "concordkv.rootVariables" -}}
- {name: CONCORD_CACERT, value: /tls/root/ca.crt}
- {name: CONCORD_CERT, value: /tls/root/tls.crt}
- {name: CONCORD_KEY, value: /tls/root/tls.key}
{{- end }}

{{/* The settings with which a member or `cluster init` calls peers, as YAML. */}}
{{- define "concordkv.peerSettings" -}}
join: https://{{ include "concordkv.domain" . }}:2380
peer-cert-file: /tls/member/tls.crt
peer-key-file: /tls/member/tls.key
peer-trusted-ca-file: /tls/member/ca.crt
{{- end }}

{{/* A map of settings as variables. Older releases only warn about an unknown variable, so a rollback can start. */}}
{{- define "concordkv.variables" -}}
{{- range $name, $value := . }}
- name: CONCORD_{{ $name | upper | replace "-" "_" }}
  value: {{ include "concordkv.literal" $value }}
{{- end }}
{{- end }}

{{/* Variables with which a job calls the members that stay. */}}
{{- define "concordkv.jobVariables" -}}
{{- $endpoints := list -}}
{{- range until (int .Values.replicas) -}}
{{- $endpoints = printf "https://%s-%d.%s:2379" (include "concordkv.name" $) . (include "concordkv.domain" $) | append $endpoints -}}
{{- end -}}
- {name: CONCORD_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
- {name: CONCORD_COMMAND_TIMEOUT, value: 30s}
{{ include "concordkv.rootVariables" . }}
{{- end }}

{{/* The start of a job's container: (list . NAME COMMAND). */}}
{{- define "concordkv.command" -}}
- name: {{ index . 1 }}
  command:
    {{- range last . }}
    - {{ include "concordkv.literal" . }}
    {{- end }}
  terminationMessagePolicy: FallbackToLogsOnError
  resources: {{ toJson (first .).Values.jobResources }}
{{- end }}

{{/* A container that runs one command as root: (list . NAME COMMAND VARIABLE...). */}}
{{- define "concordkv.step" -}}
{{- $ := first . -}}
{{ include "concordkv.command" (slice . 0 3) }}
  env:
    {{- include "concordkv.jobVariables" $ | nindent 4 }}
    {{- range concat (slice . 3) ($.Values.env | default list) }}
    - {{ toJson . }}
    {{- end }}
  {{- include "concordkv.container" $ | nindent 2 }}
{{- end }}

{{/* The labels of a pod: (list . COMPONENT). The values cannot override those that selectors use. */}}
{{- define "concordkv.podLabels" -}}
{{- $ := first . -}}
{{- $own := set (include "concordkv.labels" $ | fromYaml) "app.kubernetes.io/component" (last .) -}}
{{ merge $own ($.Values.podLabels | default dict) ($.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* The metadata of the pod of a job. */}}
{{- define "concordkv.jobMetadata" -}}
labels:
  {{- include "concordkv.podLabels" (list . "job") | nindent 2 }}
{{- with .Values.podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The command that checks the declared state, as JSON. */}}
{{- define "concordkv.setupCommand" -}}
{{- $words := list "concord" "setup" -}}
{{- range $user, $grants := .Values.users -}}
{{- range $grants -}}
{{- $words = printf "--grant=%s:%s:%s" $user .access .prefix | append $words -}}
{{- end -}}
{{- end -}}
{{- with .Values.bootstrap.restoreFrom -}}
{{- $words = printf "--restore=%s" . | append $words -}}
{{- end -}}
{{ toJson $words }}
{{- end }}
