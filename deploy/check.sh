#!/bin/sh
# Lints the Dockerfile and the manifests for Kubernetes.
set -eu
cd "$(dirname "$0")"
for program in hadolint kustomize kube-linter; do
  command -v $program >/dev/null || { echo "lint-deploy: install $program, and add it to the PATH" >&2; exit 1; }
done

hadolint Dockerfile
manifests=$(mktemp -d)
trap 'rm -rf "$manifests"' EXIT
for variant in cluster tls; do
  kustomize build kubernetes/$variant >"$manifests/$variant.yaml"
  kube-linter lint --fail-if-no-objects-found --fail-on-invalid-resource "$manifests/$variant.yaml"
done
