{{- $name := include "concordkv.name" . }}
{{- $domain := include "concordkv.domain" . }}
{{- $fixed := include "concordkv.peerSettings" . | fromYaml | merge (dict
  "data-dir" "/data/member"
  "listen-client-urls" "https://0.0.0.0:2379"
  "listen-peer-urls" "https://0.0.0.0:2380"
  "listen-metrics-urls" "http://0.0.0.0:2381"
  "cert-file" "/tls/member/tls.crt"
  "key-file" "/tls/member/tls.key"
  "trusted-ca-file" "/tls/member/ca.crt"
  "client-cert-auth" true
  "require-auth" true
  "peer-client-cert-auth" true
  "peer-skip-client-san-verification" true
  "peer-cert-allowed-hostname" $domain) }}
{{- with .Values.backup.target }}
{{- $_ := set $fixed "backup-target" (printf "chart=%s" .) }}
{{- end }}
{{- range concat (keys $fixed) (list "name" "node-labels" "advertise-client-urls" "initial-advertise-peer-urls" "initial-cluster" "force-new-cluster") }}
{{- if or (hasKey $.Values.settings .) (hasKey $.Values.settings (print "experimental-" .)) }}
{{- fail (printf "remove settings.%s: the chart manages this setting" .) }}
{{- end }}
{{- end }}
{{- if eq "auto" (get .Values.settings "quota-backend-bytes" | toString) }}
{{- $_ := include "concordkv.quota" . | set $fixed "quota-backend-bytes" }}
{{- end }}
{{- $annotations := dict "concordkv/storage" (toJson .Values.storage) "concordkv/replicas" (toString (int .Values.replicas)) }}
{{- with .installed.checksum }}
{{- $_ := set $annotations "concordkv/values" . }}
{{- end }}
{{- with .installed.position }}
{{- $_ := set $annotations "concordkv/dependency" . }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "concordkv.metadata" (list . $name (dict "labels" (include "concordkv.memberLabels" . | fromYaml) "annotations" $annotations)) }}
spec:
  {{- if not (or .installed.visible (include "concordkv.bootstraps" .)) }}
  # The pods of a new cluster wait until you apply a rendering with bootstrap.enabled=true.
  {{- end }}
  {{- if not (or .installed.visible .Values.scaleDownGuard) }}
  # WARNING: `kubectl apply` of a lower number can lose the quorum. Set scaleDownGuard=true to reject it.
  {{- end }}
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-members
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "concordkv.memberLabels" . | nindent 6 }}
  # Nothing in this template depends on the number of replicas, so scaling restarts no pod.
  template:
    metadata:
      labels:
        {{- include "concordkv.podLabels" (list . "member") | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 60
      {{- $members := dict "matchLabels" (include "concordkv.memberLabels" . | fromYaml) }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $members }}
      affinity:
        {{- with .Values.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $apart }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $apart }}}]
          {{- end }}
        {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        - {{ hasKey . "labelSelector" | ternary . (merge (dict "labelSelector" $members) .) | toJson }}
        {{- else }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ toJson $members }}
        {{- end }}
      {{- include "concordkv.pod" . | nindent 6 }}
        {{- include "concordkv.certificateVolume" (list . "member" false) | nindent 8 }}
        {{- include "concordkv.certificateVolume" (list . "root" true) | nindent 8 }}
      containers:
        - name: concord
          command: [concord, server]
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.resources }}
          {{- if semverCompare ">=1.33.0-0" .Capabilities.KubeVersion.Version }}
          # The heap gets its size from the memory limit at the start.
          resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
          {{- end }}
          env:
            - name: CONCORD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - {name: CONCORD_NODE_LABELS, value: "zone=$(ZONE)"}
            - {name: CONCORD_ADVERTISE_CLIENT_URLS, value: "https://$(CONCORD_NAME).{{ $domain }}:2379"}
            - {name: CONCORD_INITIAL_ADVERTISE_PEER_URLS, value: "https://$(CONCORD_NAME).{{ $domain }}:2380"}
            {{- include "concordkv.variables" (merge $fixed .Values.settings) | trim | nindent 12 }}
            # For `kubectl exec`.
            - {name: CONCORD_ENDPOINTS, value: "https://localhost:2379"}
            {{- include "concordkv.rootVariables" . | nindent 12 }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # A member that waits for its cluster or for a quorum is alive, but not ready.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- include "concordkv.container" . | nindent 10 }}
            - {name: member-tls, mountPath: /tls/member, readOnly: true}
            - {name: data, mountPath: /data}
  # Volumes outlive a scale-down, so that `kubectl scale --replicas=0` deletes no data.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.storage.size }}
