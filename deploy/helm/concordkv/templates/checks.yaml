{{- /* Refuses values that would fail later, before a hook has changed anything. */}}

{{- range $key, $place := dict "backup.target" .Values.backup.target "bootstrap.restoreFrom" .Values.bootstrap.restoreFrom }}
{{- $shared := not (hasPrefix "/" $place) }}
{{- range $.Values.volumeMounts }}
{{- $shared = or $shared (hasPrefix (print (trimSuffix "/" .mountPath) "/") (print $place "/")) }}
{{- end }}
{{- if not $shared }}
{{- fail (printf "%s must be s3://BUCKET/PREFIX, or a directory in volumeMounts: any other is lost with its pod" $key) }}
{{- end }}
{{- end }}

{{- range $user, $grants := .Values.users }}
{{- $prefixes := list }}
{{- range $grants }}
{{- if has .prefix $prefixes }}
{{- fail (printf "users.%s has the prefix %s twice; readwrite permits both" $user .prefix) }}
{{- end }}
{{- $prefixes = append $prefixes .prefix }}
{{- end }}
{{- end }}

{{- $createsRoles := dig "create" true (.Values.rbac | default dict) }}
{{- if and $createsRoles (.Values.rbac).serviceAccountName }}
{{- fail "rbac.serviceAccountName requires rbac.create=false" }}
{{- else if and (not $createsRoles) (.Values.serviceAccount).create (not .Values.rbac.serviceAccountName) }}
{{- fail "set rbac.serviceAccountName to an existing account: hooks run before serviceAccount.create takes effect" }}
{{- end }}

{{- if and (.Values.service).nodePort (not (has .Values.service.type (list "NodePort" "LoadBalancer"))) }}
{{- fail "service.nodePort requires the service.type NodePort or LoadBalancer" }}
{{- end }}

{{- if and .Values.monitoring.serviceMonitor .Values.networkPolicy.enabled (not .Values.networkPolicy.metricsFrom) }}
{{- fail "monitoring.serviceMonitor requires networkPolicy.metricsFrom: name the namespace or the pods of Prometheus there" }}
{{- end }}

{{- /* The safety switches of 1.2, with their safe values. A member does not start with the other value. */}}
{{- $switches := dict "close-new-keyspaces" true "end-revoked-streams" true "keyspace-listen-exclusive" true "proxy-from-env" true
  "strict-detach" true "strict-peer-cluster" true "tls-provider-fallback" false }}
{{- range $switch, $isOn := $switches }}
{{- $given := dict (print "settings." $switch) (get $.Values.settings $switch) }}
{{- range $.Values.env }}
{{- if eq .name (print "CONCORD_" (upper $switch | replace "-" "_")) }}
{{- $_ := get . "value" | set $given (print "the variable " .name) }}
{{- end }}
{{- end }}
{{- range $place, $value := $given }}
{{- if has (toString $value | lower) (ternary "false f 0 no off" "true t 1 yes on" $isOn | splitList " ") }}
{{- fail (printf "remove %s: it is always %t. docs/reference/upgrade-notes.md has the upgrade step" $place $isOn) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A member only warns about an unknown variable. */}}
{{- $known := concat (.Files.Lines "files/settings.txt") (keys $switches) }}
{{- range $setting, $_ := .Values.settings }}
{{- if not (or (has $setting $known) (has (trimPrefix "experimental-" $setting) $known)) }}
{{- fail (printf "settings.%s is unknown: see docs/reference/settings.md. Pass a setting of a newer image in env" $setting) }}
{{- end }}
{{- end }}

{{- include "concordkv.lookUp" . }}
{{- /* Helm renders deeper files first, so each dependency of this depth has claimed its name in tests/health.yaml. */}}
{{- range $other, $position := .installed.others }}
{{- $isKnown := or (not $position) (ge (len (splitList "/" $position)) (len (splitList "/" $.installed.position))) }}
{{- $isDropped := and $isKnown (not (hasKey $.Release (print "concordkv/" $other))) }}
{{- if or (eq $position $.installed.position) (and $isDropped (not $.installed.statefulSet)) }}
{{- fail (printf "the name %s would replace the cluster %s with an empty one. Set fullnameOverride=%s" $.installed.name $other $other) }}
{{- end }}
{{- end }}

{{- with .installed.statefulSet }}
{{- $present := dig "metadata" "annotations" "concordkv/storage" "" . }}
{{- if and $present (ne $present (toJson $.Values.storage)) }}
{{- fail (printf "Kubernetes cannot change storage, which is %s. To enlarge the volumes, see docs/operate/kubernetes.md#events" $present) }}
{{- end }}
{{- end }}
