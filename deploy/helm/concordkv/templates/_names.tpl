{{/* The name of the StatefulSet and of the service for clients. All other names begin with it. */}}
{{- define "concordkv.name" -}}
{{- include "concordkv.lookUp" . -}}
{{ .installed.name }}
{{- end }}

{{/* Resolves to all pods, and is the domain of each. */}}
{{- define "concordkv.domain" -}}
{{ include "concordkv.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "concordkv.labels" -}}
app.kubernetes.io/name: concordkv
app.kubernetes.io/instance: {{ include "concordkv.name" . | quote }}
{{- end }}

{{- define "concordkv.memberLabels" -}}
{{ include "concordkv.labels" . }}
app.kubernetes.io/component: member
{{- end }}

{{/* The metadata of an object: (list . NAME MORE). MORE is a map that may have labels and annotations. */}}
{{- define "concordkv.metadata" -}}
{{- $ := first . -}}
{{- $more := last . -}}
metadata:
  name: {{ index . 1 }}
  labels:
    {{- merge (include "concordkv.labels" $ | fromYaml) ($more.labels | default dict) ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  {{- with merge dict ($more.annotations | default dict) ($.Values.commonAnnotations | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* The service account of the members; empty: the default one. */}}
{{- define "concordkv.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{ or $account.name .Values.serviceAccountName (and $account.create (include "concordkv.name" .)) "" }}
{{- end }}

{{/* The certificates of the release, as YAML: the name of a secret, with a common name and DNS names. */}}
{{- define "concordkv.certificates" -}}
{{- $name := include "concordkv.name" . -}}
{{- $domain := include "concordkv.domain" . -}}
{{- $service := printf "%s.%s" $name .Release.Namespace -}}
{{- $hosts := list $domain (printf "*.%s" $domain) $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) "localhost" -}}
{{ $name }}-member:
  # No user of the values can have this name.
  commonName: "concordkv:member"
  dnsNames: {{ concat $hosts (.Values.tls.dnsNames | default list) | toJson }}
{{ $name }}-root:
  commonName: root
{{- range $user, $_ := .Values.users }}
{{ $name }}-user-{{ $user }}:
  commonName: {{ quote $user }}
{{- end }}
{{- end }}

{{/* Quotes text for an argument or a variable, in which Kubernetes would expand $(NAME). */}}
{{- define "concordkv.literal" -}}
{{ ternary . (toJson .) (kindIs "string" .) | replace "$" "$$" | quote }}
{{- end }}
