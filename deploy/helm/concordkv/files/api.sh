# shellcheck shell=sh
# Calls the API server: api GROUP RESOURCE [CURL_OPTION...]. Prints the HTTP status, and saves the body in /tmp/response.
api() {
  account=/var/run/secrets/kubernetes.io/serviceaccount
  host=$KUBERNETES_SERVICE_HOST
  case $host in *:*) host="[$host]" ;; esac
  url=https://$host:$KUBERNETES_SERVICE_PORT/$1/namespaces/$(cat $account/namespace)/$2
  shift 2
  # A new pod may have no network at first.
  echo "Authorization: Bearer $(cat $account/token)" |
    curl --silent --show-error --globoff --noproxy '*' --cacert $account/ca.crt --header @- \
      --max-time 10 --retry 10 --retry-delay 2 --retry-max-time 20 --retry-all-errors \
      --output /tmp/response --write-out '%{http_code}' "$@" "$url" || echo " failed"
}
