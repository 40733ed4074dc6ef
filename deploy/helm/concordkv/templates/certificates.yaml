{{- /*
A hook creates the Secrets of `tls.source: helm`. They are not part of the release, so no rollback, rendering or change of
the source replaces or deletes them.
*/}}
{{- $name := include "concordkv.name" . }}
{{- $authorityName := print $name "-ca" }}
{{- $subjects := include "concordkv.certificates" . | fromYaml }}
{{- $stored := dict }}
{{- range append (keys $subjects) $authorityName }}
{{- $_ := lookup "v1" "Secret" $.Release.Namespace . | set $stored . }}
{{- end }}
{{- $trusted := dig $authorityName "data" "tls.crt" "" $stored }}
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
{{- if and (hasKey $annotations "concordkv/inputs") (not (hasKey $annotations "helm.sh/resource-policy")) }}
{{- fail (printf "Helm would delete the Secret %s, which is part of the installed release. Upgrade to the chart of ConcordKV 1.2 first" $secret) }}
{{- end }}
{{- end }}
{{- $secrets := dict "apiGroups" (list "") "resources" (list "secrets") }}

{{- if and (eq .Values.tls.source "helm") $isDue }}
{{- include "concordkv.hook" (dict "root" . "name" "certs" "events" "pre-install,pre-upgrade" "weight" -2 "retries" 2
  "pod" (include "concordkv.apiPod" (list . "certs" $issue))
  "rules" (list
    (merge (dict "verbs" (list "create")) $secrets)
    (merge (dict "verbs" (list "get") "resourceNames" (list $authorityName)) $secrets)
    (merge (dict "verbs" (list "get" "update" "delete") "resourceNames" (keys $subjects | sortAlpha)) $secrets))) }}
{{- end }}
