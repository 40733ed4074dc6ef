# The names of the members, also while they are not ready: they need each other to become ready.
apiVersion: v1
kind: Service
{{ include "concordkv.metadata" (list . (print (include "concordkv.name" .) "-members") (dict "labels" (include "concordkv.memberLabels" . | fromYaml))) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "concordkv.memberLabels" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
# The address for clients.
apiVersion: v1
kind: Service
{{- $service := .Values.service | default dict }}
{{ include "concordkv.metadata" (list . (include "concordkv.name" .) $service) }}
spec:
  {{- range $key, $value := omit $service "port" "nodePort" "labels" "annotations" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "concordkv.memberLabels" . | nindent 4 }}
  ports:
    - name: client
      port: {{ $service.port | default 2379 }}
      targetPort: 2379
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
