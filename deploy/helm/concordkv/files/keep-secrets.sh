# shellcheck shell=sh
# Prevents Helm from deleting the Secrets in the arguments.
for secret; do
  status=$(api api/v1 "secrets/$secret" --request PATCH --header 'Content-Type: application/merge-patch+json' \
    --data '{"metadata": {"annotations": {"helm.sh/resource-policy": "keep"}}}')
  [ "$status" = 200 ] || { echo "cannot annotate the Secret $secret: HTTP status $status" >&2; exit 1; }
done
