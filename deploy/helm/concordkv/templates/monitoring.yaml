{{- $job := printf "concordkv/%s/%s" .Release.Namespace (include "concordkv.name" .) }}
{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "concordkv.metadata" (list . (include "concordkv.name" .) .Values.monitoring) }}
spec:
  selector:
    matchLabels:
      {{- include "concordkv.memberLabels" . | nindent 6 }}
  endpoints:
    - port: metrics
      # The alerts group members by job, and look for "concord" in its name.
      relabelings:
        - targetLabel: job
          replacement: {{ $job }}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "concordkv.metadata" (list . (include "concordkv.name" .) .Values.monitoring) }}
spec:
  {{- $alerts := .Files.Get "files/alerts.yaml" | fromYaml }}
  {{- /* The rules select this cluster's job if its name is known, so that two releases do not alert twice. */}}
  {{- if .Values.monitoring.serviceMonitor }}
  {{- $selector := printf "job=%q" $job }}
  {{- range $alerts.groups }}
  {{- range .rules }}
  {{- $expression := regexReplaceAll `\bconcord(kv)?_\w+` .expr (printf "${0}{%s}" $selector) }}
  {{- $_ := $expression | replace "}{" "," | replace `job=~".*concord.*"` $selector | set . "expr" }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
