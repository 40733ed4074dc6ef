# shellcheck shell=sh
# Removes surplus members before a StatefulSet gets fewer replicas. Only the API server can show that there are none.
name=$1 replicas=$2 checksum=$3 has_role=$4
trap 'exit 1' TERM

removes_no_pod() {
  case $(api apis/apps/v1 "statefulsets/$name") in
    200)
      # The largest count in the specification, the status and the chart's annotation.
      current=$(grep -Eo '("|"concordkv/)replicas": *"?[0-9]+' /tmp/response | grep -Eo '[0-9]+' | sort -n | tail -n 1)
      [ "$current" -le "$replicas" ] || return 1
      # `kubectl apply` changes the StatefulSet before this Job runs. Only a volume then shows a deleted pod.
      if [ -n "$checksum" ] && grep -q "$checksum" /tmp/response; then
        [ "$(api api/v1 "persistentvolumeclaims/data-$name-$replicas")" = 404 ]
      fi
      ;;
    # Pods outlive a StatefulSet that was deleted with --cascade=orphan.
    404) [ "$(api api/v1 "pods/$name-$replicas")" = 404 ] ;;
    *) false ;;
  esac
}

# The Role names only the first surplus pod of the latest values, so it fences a Job for another size.
require_current() {
  [ "$has_role" = true ] || return 0
  status=$(api api/v1 "pods/$name-$replicas")
  case $status in
    200 | 404) return ;;
    401 | 403) echo "newer values have superseded this Job, or its Role is missing" >&2 ;;
    *) echo "cannot check that this Job is current: HTTP status $status" >&2 ;;
  esac
  exit 1
}

if removes_no_pod; then
  echo "This change removes no pod"
  exit
fi
for _ in 1 2 3; do
  # The fence follows the wait for a quorum, because a revert may be the reason that the quorum is back.
  concord member list --dial-timeout=5s >/dev/null
  result=$?
  require_current
  [ $result != 0 ] || exec concord member shrink "$replicas" --yes --dial-timeout=5s
  sleep 2
done
echo "cannot remove surplus members without a quorum. If their pods are gone, restore the previous replicas" >&2
exit 1
