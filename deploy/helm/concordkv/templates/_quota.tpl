{{/* The value of `quota-backend-bytes: auto`: the data that fits a volume by step 8 of docs/operate/sizing.md. */}}
{{- define "concordkv.quota" -}}
{{- $most := 8589934592 -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{- $unit := regexFind "[A-Za-z]*$" .Values.storage.size -}}
{{- $bytes := mulf (trimSuffix $unit .Values.storage.size) (get $units $unit) -}}
{{- $quota := maxf (divf (subf $bytes 3e9) 5.5) (divf $bytes 10) | int64 | min $most -}}

{{- /* A lower quota could stop the writes of existing data. */ -}}
{{- $pod := .installed.pod -}}
{{- if $pod -}}
{{- $current := $most -}}
{{- range $pod.spec.containers -}}
{{- range .env -}}
{{- if and (eq .name "CONCORD_QUOTA_BACKEND_BYTES") (gt (int64 .value) 0) -}}
{{- $current = int64 .value -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $quota = max $quota $current -}}
{{- else if or .installed.claims .Values.bootstrap.restoreFrom (not (include "concordkv.bootstraps" .)) -}}
{{- $quota = $most -}}
{{- end -}}
{{ $quota }}
{{- end }}
