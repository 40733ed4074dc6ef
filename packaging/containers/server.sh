# shellcheck shell=sh
# Functions for the tests inside a container. They run one server at the default ports.
log=/tmp/server.log
: >$log
export CONCORD_COMMAND_TIMEOUT=120s CONCORD_DIAL_TIMEOUT=30s

fail() {
  echo "test-package: $*" >&2
  tail -n 30 $log >&2
  exit 1
}

start() { # COMMAND...
  "$@" >$log 2>&1 &
  server=$!
  deadline=$(($(date +%s) + 600))
  until grep -q 'ready to serve' $log; do
    kill -0 $server || fail "the server has exited"
    [ "$(date +%s)" -lt $deadline ] || fail "the server is not ready after ten minutes"
    sleep 0.5
  done
}

# Adds a peer port with TLS, so that the server selects a TLS provider.
start_with_tls() { start env ETCD_PEER_AUTO_TLS=true ETCD_LISTEN_PEER_URLS=http://localhost:2380,https://localhost:2390 "$@"; }

stop() {
  kill $server
  wait $server 2>/dev/null || [ $? -eq 143 ] || fail "the server did not stop cleanly"
  : >$log
}

write() { concord put "$1" stored >/dev/null || fail "cannot write $1"; }
expect() { [ "$(concord get "$1" --print-value-only)" = stored ] || fail "the key $1 is missing"; }
has_provider() { grep -q "provider\W*$1" $log; }
has_loaded() { grep -q "$1" /proc/$server/maps; }
