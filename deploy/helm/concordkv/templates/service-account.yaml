{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
{{ include "concordkv.metadata" (list . (include "concordkv.serviceAccount" .) .Values.serviceAccount) }}
automountServiceAccountToken: false
{{- end }}
