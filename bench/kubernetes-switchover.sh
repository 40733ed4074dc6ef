#!/bin/bash
# Runs a Kubernetes API server on a trial primary and standby behind HAProxy, and switches over twice while it writes.
# Fails if a watch misses an object, or if the API server lists its objects again. Prints the longest pause.
# It needs kube-apiserver, haproxy, curl and openssl, and the 20 ports of 127.0.0.1 from PORT on.
set -euo pipefail
concord=$(dirname -- "$0")/../bin/concord
port=${PORT:-24600}
work=$(mktemp -d)
finish() {
  jobs -p | xargs -r kill -9
  wait 2>/dev/null
  "$concord" cluster stop --dir="$work/pair"
  echo "The logs are in $work."
}
trap finish EXIT

"$concord" cluster start --standby --config=/dev/null --dir="$work/pair" --round-trip=150 \
  --client-port-base="$port" --peer-port-base=$((port + 2))
cat >"$work/haproxy.cfg" <<END
defaults
  mode tcp
  timeout connect 1s
  timeout client 1h
  timeout server 1h
  timeout check 2s
listen primary
  bind 127.0.0.1:$((port + 18))
  option httpchk GET /readyz/primary
  default-server check inter 200ms rise 1 fall 1
  server east 127.0.0.1:$port
  server west 127.0.0.1:$((port + 1))
END
haproxy -db -f "$work/haproxy.cfg" >"$work/haproxy.log" 2>&1 &

. "$(dirname -- "$0")/apiserver.sh"
apiserver $((port + 19)) "http://127.0.0.1:$((port + 18))"

api() { ask $((port + 19)) "$@"; }
lists() { api /metrics | awk '/^apiserver_watch_cache_initializations_total/ { sum += $NF } END { print sum + 0 }'; }
objects=/api/v1/namespaces/default/configmaps
write() {
  for ((n = 0; ; n++)); do
    [ ! -e "$work/stop" ] || return 0
    if api $objects -H 'Content-Type: application/json' -d "{\"metadata\":{\"name\":\"m$n\"}}" >/dev/null; then
      echo "$(date +%s%3N) m$n"
    fi
    sleep 0.1
  done
}
watched() { grep -o '"name":"m[0-9]*"' "$work/events" | cut -d'"' -f4 | sort; }
complete() { [ -z "$(cut -d' ' -f2 "$work/written" | sort | comm -23 - <(watched))" ]; }

await api /readyz
await api /api/v1/namespaces/default
api "$objects?watch=true" >"$work/events" &
write >"$work/written" &
writer=$!
sleep 3
before=$(lists)
for next in $((port + 1)) "$port"; do
  await "$concord" --endpoints="127.0.0.1:$next" standby switchover
  sleep 12
done
touch "$work/stop"
end=$(date +%s%3N)
wait $writer
await complete
after=$(lists)
{ cat "$work/written"; echo "$end"; } |
  awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print NR - 1 " writes, longest pause " most " ms" }'
echo "lists of the watch caches: $before before, $after after"
[ "$before" -gt 0 ] && [ "$before" = "$after" ] && [ -z "$(watched | uniq -d)" ]
