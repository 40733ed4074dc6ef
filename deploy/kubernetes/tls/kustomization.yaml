# Deprecated: after two lost volumes, these manifests bootstrap an empty cluster.
# Render the Helm chart instead: docs/operate/kubernetes.md#plain-manifests-deprecated
#
# The cluster with TLS for clients and members:  kubectl apply -k deploy/kubernetes/tls
# The secret concord-tls has the files tls.crt, tls.key and ca.crt, as cert-manager makes them. The certificate is
# for *.concord-members, concord, concord.NAMESPACE.svc and 127.0.0.1, and for the use as server and client.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../cluster
patches:
  - path: statefulset.yaml
