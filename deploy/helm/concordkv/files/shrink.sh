# shellcheck shell=sh
# Removes surplus members before the StatefulSet $1 gets $2 replicas. Only the API server can show that there are none.
removes_no_pod() {
  case $(api apis/apps/v1 "statefulsets/$1") in
    200)
      # The largest count in the specification, the status and the chart's annotation.
      current=$(grep -Eo '("|"concordkv/)replicas": *"?[0-9]+' /tmp/response | grep -Eo '[0-9]+' | sort -n | tail -n 1)
      [ "$current" -le "$2" ]
      ;;
    # Pods outlive a StatefulSet that was deleted with --cascade=orphan.
    404) [ "$(api api/v1 "pods/$1-$2")" = 404 ] ;;
    *) false ;;
  esac
}

if removes_no_pod "$@"; then
  echo "This change removes no pod"
else
  exec concord member shrink "$2" --yes --dial-timeout=5s
fi
