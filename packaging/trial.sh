# shellcheck shell=sh
# Functions for trials with three members, in a folder of the temporary directory $work. The caller sets $trial to its
# name, and $home to the installation. The members use six ports from CONCORD_TEST_PORT (26000) on.
# shellcheck disable=SC2154 # the caller sets them
port=${CONCORD_TEST_PORT:-26000}
endpoints="127.0.0.1:$port 127.0.0.1:$((port + 1)) 127.0.0.1:$((port + 2))"
members=n0=http://127.0.0.1:$((port + 3)),n1=http://127.0.0.1:$((port + 4)),n2=http://127.0.0.1:$((port + 5))

work=$(mktemp -d)
end_processes() {
  for file in "$work"/*/*.pid; do
    [ ! -r "$file" ] || kill -9 "$(cat "$file")" 2>/dev/null || true
    rm -f "$file"
  done
}
trap 'end_processes; rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

fail() {
  echo "$trial: $*" >&2
  tail -n 5 ./*.log >&2
  exit 1
}

quietly() { "$@" >build.out 2>&1 || { cat build.out >&2; exit 1; }; }

# Runs the command $2 ... until it succeeds, for at most two minutes. $1 says what is awaited.
await() {
  what=$1 deadline=$(($(date +%s) + 120))
  shift
  until "$@" >/dev/null 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || fail "two minutes have passed before $what"
    sleep 0.2
  done
}

concord() { "$home/bin/concord" --command-timeout=30s --endpoints="$(echo "$endpoints" | tr ' ' ,)" "$@"; }

# Starts the members that do not run. The file of a process has its client port as name.
start_members() {
  for node in 0 1 2; do
    [ ! -r "$((port + node)).pid" ] || continue
    "$home/bin/concord" server --name="n$node" --data-dir="n$node" --initial-cluster="$members" \
      --listen-client-urls="http://127.0.0.1:$((port + node))" \
      --listen-peer-urls="http://127.0.0.1:$((port + node + 3))" >"n$node.log" 2>&1 &
    echo $! >"$((port + node)).pid"
  done
  await "the cluster is healthy" concord endpoint health
}

find_leader() {
  leader=$(concord endpoint status | awk -F '[:,]' '{ for (i = 3; i <= NF; i++) if ($i == " true") print $2 }')
  [ -r "$leader.pid" ]
}

kill_leader() {
  await "there is a single leader" find_leader
  kill -9 "$(cat "$leader.pid")"
  rm "$leader.pid"
}
