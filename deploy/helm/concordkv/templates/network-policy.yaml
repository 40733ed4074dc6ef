{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "concordkv.metadata" (list . (include "concordkv.name" .) dict) }}
spec:
  podSelector:
    matchLabels:
      {{- include "concordkv.memberLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- $own := dict "podSelector" (dict "matchLabels" (include "concordkv.labels" . | fromYaml)) }}
    - ports: [{port: 2379}]
      {{- with .Values.networkPolicy.clientsFrom }}
      from: {{ append . $own | toJson }}
      {{- end }}
    # The members, and the job that founds the cluster.
    - ports: [{port: 2380}]
      from: [{{ toJson $own }}]
    - ports: [{port: 2381}]
      from: {{ .Values.networkPolicy.metricsFrom | default (list $own) | toJson }}
{{- end }}
