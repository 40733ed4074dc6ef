{{- /*
A hook creates the Secrets of `tls.source: helm`. They are not part of the release, so no rollback, rendering or change of
the source replaces or deletes them.

A release that already contains its CA keeps its Secrets until that CA is replaced. Its image may lack the hook's
command, and Helm 3 cannot roll back to a revision whose objects have left the release.
*/}}
{{- $name := include "concordkv.name" . }}
{{- $authorityName := print $name "-ca" }}
{{- $subjects := include "concordkv.certificates" . | fromYaml }}
{{- $stored := dict }}
{{- $owned := list }}
{{- range append (keys $subjects) $authorityName }}
{{- $_ := lookup "v1" "Secret" $.Release.Namespace . | set $stored . }}
{{- if eq $.Release.Name (dig . "metadata" "annotations" "meta.helm.sh/release-name" "" $stored) }}
{{- $owned = append $owned . }}
{{- end }}
{{- end }}
{{- $trusted := dig $authorityName "data" "tls.crt" "" $stored }}
{{- $generates := eq .Values.tls.source "helm" }}
{{- $inRelease := and $generates (has $authorityName $owned) }}
{{- range $secret, $_ := $subjects }}
{{- with get $stored $secret }}
{{- $inRelease = and $inRelease (has $secret $owned) (eq $trusted (dig "data" "ca.crt" "" .)) }}
{{- end }}
{{- end }}

{{- if $inRelease }}
{{- $data := (get $stored $authorityName).data }}
{{- $authority := buildCustomCert $trusted (get $data "tls.key") }}
apiVersion: v1
kind: Secret
{{ include "concordkv.metadata" (list . $authorityName (dict "annotations" (dict "helm.sh/resource-policy" "keep"))) }}
type: kubernetes.io/tls
immutable: true
data: {{ toJson $data }}
{{- range $secret, $subject := $subjects }}
{{- $old := get $stored $secret }}
{{- $inputs := list $subject $authority.Cert | toJson | sha256sum }}
---
apiVersion: v1
kind: Secret
{{ include "concordkv.metadata" (list $ $secret (dict "annotations" (dict "helm.sh/resource-policy" "keep" "concordkv/inputs" $inputs))) }}
type: kubernetes.io/tls
data:
  {{- if eq $inputs (dig "metadata" "annotations" "concordkv/inputs" "" $old) }}
  {{- toYaml $old.data | nindent 2 }}
  {{- else }}
  {{- $issued := genSignedCertWithKey $subject.commonName nil ($subject.dnsNames | default list) 3650 $authority (genPrivateKey "ecdsa") }}
  ca.crt: {{ $trusted }}
  tls.crt: {{ b64enc $issued.Cert }}
  tls.key: {{ b64enc $issued.Key }}
  {{- end }}
{{- end }}

{{- else }}
{{- $leaving := list }}
{{- $isDue := not $trusted }}
{{- $issue := list "concord" "issue-secrets" (print "--ca=" $authorityName) }}
{{- range $key, $value := merge (include "concordkv.labels" . | fromYaml) (.Values.commonLabels | default dict) }}
{{- /* Argo CD would prune an object that has the instance label of its application. */}}
{{- $issue = printf "--label=%s=%s" (eq $key "app.kubernetes.io/instance" | ternary "concordkv/cluster" $key) $value | append $issue }}
{{- end }}
{{- range $secret, $subject := $subjects }}
{{- $old := get $stored $secret }}
{{- $annotations := dig "metadata" "annotations" dict $old }}
{{- $names := prepend ($subject.dnsNames | default list) $subject.commonName | join "," }}
{{- $issue = printf "%s=%s" $secret $names | append $issue }}
{{- $isDue = or $isDue (ne $names (get $annotations "concordkv/subject")) (ne $trusted (dig "data" "ca.crt" "" $old)) }}
{{- if and $old (or (has $authorityName $owned) (hasKey $annotations "concordkv/inputs")) (not (hasKey $annotations "helm.sh/resource-policy")) }}
{{- $leaving = append $leaving $secret }}
{{- end }}
{{- end }}
{{- $secrets := dict "apiGroups" (list "") "resources" (list "secrets") }}

{{- if $leaving }}
{{- $keep := concat (list "sh" "-c" (print (.Files.Get "files/api.sh") (.Files.Get "files/keep-secrets.sh")) "keep") $leaving }}
{{- include "concordkv.hook" (dict "root" . "name" "keep" "events" "pre-upgrade" "weight" -4 "retries" 2
  "pod" (include "concordkv.apiPod" (list . "keep" $keep))
  "rules" (list (merge (dict "verbs" (list "patch") "resourceNames" $leaving) $secrets))) }}
{{- end }}

{{- if and $generates $isDue }}
{{- include "concordkv.hook" (dict "root" . "name" "certs" "events" "pre-install,pre-upgrade" "weight" -2 "retries" 2
  "pod" (include "concordkv.apiPod" (list . "certs" $issue))
  "rules" (list
    (merge (dict "verbs" (list "create")) $secrets)
    (merge (dict "verbs" (list "get") "resourceNames" (list $authorityName)) $secrets)
    (merge (dict "verbs" (list "get" "update" "delete") "resourceNames" (keys $subjects | sortAlpha)) $secrets))) }}
{{- end }}
{{- end }}
