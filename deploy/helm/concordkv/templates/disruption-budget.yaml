{{- if dig "enabled" true (.Values.podDisruptionBudget | default dict) }}
# A keyspace may have three replicas in a larger cluster, so only one member may be evicted at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "concordkv.metadata" (list . (include "concordkv.name" .) dict) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "concordkv.memberLabels" . | nindent 6 }}
{{- end }}
