{{- if eq .Values.tls.source "cert-manager" }}
{{- $name := include "concordkv.name" . }}
{{- if not .Values.tls.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "concordkv.metadata" (list . (print $name "-self-signed") dict) }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "concordkv.metadata" (list . (print $name "-ca") dict) }}
spec:
  isCA: true
  commonName: {{ $name }}-ca
  secretName: {{ $name }}-ca
  duration: 87600h
  # A renewal keeps the key, so that the issued certificates stay valid.
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "concordkv.metadata" (list . (print $name "-ca") dict) }}
spec:
  ca: {secretName: {{ $name }}-ca}
{{- end }}
{{- range $secret, $subject := include "concordkv.certificates" . | fromYaml }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "concordkv.metadata" (list $ $secret dict) }}
spec:
  secretName: {{ $secret }}
  {{- toYaml $subject | nindent 2 }}
  usages: [digital signature, client auth{{ if $subject.dnsNames }}, server auth{{ end }}]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {{ $.Values.tls.issuerRef | default (dict "name" (printf "%s-ca" $name)) | toJson }}
{{- end }}
{{- end }}
