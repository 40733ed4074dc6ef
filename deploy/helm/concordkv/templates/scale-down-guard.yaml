{{- /*
`kubectl apply` changes the StatefulSet without waiting for the shrink hook. This policy rejects that change, so
the hook finds all members running. It does not cover the subresource of `kubectl scale`, which then deletes the pods.
Helm runs the hook first, and needs no policy.
*/}}
{{- $name := include "concordkv.name" . }}
{{- if and .Values.scaleDownGuard (not .installed.visible) }}
{{- $policy := printf "%s.%s.concordkv" $name .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "concordkv.metadata" (list . $policy dict) }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        resourceNames: [{{ quote $name }}]
  validations:
    - expression: object.spec.replicas >= oldObject.spec.replicas
      message: >-
        fewer pods could lose the quorum. Wait until `kubectl exec {{ $name }}-0 -- concord member shrink N --yes` succeeds,
        then run `kubectl scale statefulset {{ $name }} --replicas=N`, and apply again
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "concordkv.metadata" (list . $policy dict) }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
