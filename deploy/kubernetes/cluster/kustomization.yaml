# Deprecated: after two lost volumes, these manifests bootstrap an empty cluster.
# Render the Helm chart instead: docs/operate/kubernetes.md#plain-manifests-deprecated
#
# A cluster of three members:  kubectl apply -k deploy/kubernetes/cluster
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - disruption-budget.yaml
  - network-policy.yaml
  - statefulset.yaml
images:
  - name: concordkv
    newName: concordkv # your registry
    newTag: 1.2.1
