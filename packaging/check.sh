#!/bin/sh
# Tries the programs of examples/failover as a new user does, in an empty directory: first with nothing but the archive
# of `make dist`, then with nothing but the Git URL of the last commit. $1 may be `archive` or `repository` for one
# of the two. The nodes use six ports from CONCORD_TEST_PORT (26000) on.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
java=$("$root/bin/find-jdk")/bin/java
port=${CONCORD_TEST_PORT:-26000}
endpoints="127.0.0.1:$port 127.0.0.1:$((port + 1)) 127.0.0.1:$((port + 2))"
members=n0=http://127.0.0.1:$((port + 3)),n1=http://127.0.0.1:$((port + 4)),n2=http://127.0.0.1:$((port + 5))
module=concordkv.invalid/concordkv.git/clients/go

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
  echo "test-package: $*" >&2
  tail -n 5 ./*.log ./*.numbers >&2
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

concord() { "$home/bin/concord" --endpoints="$(echo "$endpoints" | tr ' ' ,)" "$@"; }
has_ended() { ! kill -0 "$1"; }
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

await_rounds() {
  for name in java go cpp; do
    await "the $name program has counted $1" has_lines "$name.numbers" $(($(wc -l <"$name.numbers") + 20))
  done
}

start_program() { # NAME COMMAND...
  name=$1
  shift
  : >"$name.numbers"
  # shellcheck disable=SC2086 # one argument for each endpoint
  "$@" $endpoints >"$name.numbers" 2>"$name.log" &
  echo $! >"$name.pid"
}

# Runs the three programs, with the servers in $home and the Java libraries $libraries.
try_programs() {
  for node in 0 1 2; do
    "$home/bin/concord" server --name="n$node" --data-dir="n$node" --initial-cluster="$members" \
      --listen-client-urls="http://127.0.0.1:$((port + node))" \
      --listen-peer-urls="http://127.0.0.1:$((port + node + 3))" >"n$node.log" 2>&1 &
    echo $! >"$((port + node)).pid"
  done
  await "the cluster is healthy" concord endpoint health
  start_program java "$java" --enable-native-access=ALL-UNNAMED -cp "$libraries" Counter.java
  start_program go go/counter
  start_program cpp build/counter
  await_rounds "with three nodes"

  leader=$(concord endpoint status | awk -F '[:,]' '{ for (i = 3; i <= NF; i++) if ($i == " true") print $2 }')
  [ -r "$leader.pid" ] || fail "there is no single leader: $leader"
  kill -9 "$(cat "$leader.pid")"
  rm "$leader.pid"
  await_rounds "after the loss of the leader"

  concord put stop now >/dev/null
  for name in java go cpp; do
    await "the $name program has ended" has_ended "$(cat "$name.pid")"
    wait "$(cat "$name.pid")" || fail "the $name program failed"
    rm "$name.pid"
    echo "test-package: $name counted $(wc -l <"$name.numbers") times, and repeated $(grep -c repeated "$name.log") rounds"
  done
  [ -z "$(sort ./*.numbers | uniq -d)" ] || fail "two holders of the lock have written the same number"
  end_processes
}

enter() {
  echo "test-package: with $2"
  mkdir -p "$work/$1/go"
  cd "$work/$1"
  cp "$root"/examples/failover/Counter.java "$root"/examples/failover/counter.cpp "$root"/examples/failover/CMakeLists.txt .
  cp "$root/examples/failover/counter.go" go/
  quietly go -C go mod init counter
}

build_cpp() { # SOURCES DIRECTORY OPTION...
  sources=$1 directory=$2
  shift 2
  quietly cmake -S "$sources" -B "$directory" -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0 "$@"
  quietly cmake --build "$directory" -j "$(nproc)"
}

with_archive() {
  enter archive "the archive"
  tar xzf "$root"/target/concordkv-*.tar.gz
  home=$(echo "$PWD"/concordkv-*)
  libraries=$(find "$home/lib" -name '*.jar' ! -name '*slf4j*' ! -name '*logback*' | tr '\n' :)
  quietly go -C go mod edit -replace="$module=$home/clients/go"
  quietly go -C go mod tidy
  quietly go -C go build
  build_cpp "$home/clients/cpp" client -DCONCORDKV_TESTS=OFF
  quietly cmake --install client --prefix "$PWD/installed"
  build_cpp . build -DCMAKE_PREFIX_PATH="$PWD/installed"
  try_programs
}

with_repository() {
  enter repository "the Git URL"
  commit=$(git -C "$root" rev-parse HEAD)
  quietly git clone "file://$root" concordkv
  home=$PWD/concordkv
  quietly make -C "$home" build
  libraries=$(find "$home/cli/target/lib" -name '*.jar' ! -name '*slf4j*' ! -name '*logback*' | tr '\n' :)
  # These variables stand for the global settings in the README of the Go client.
  export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$root.insteadOf" GIT_CONFIG_VALUE_0=https://concordkv.invalid/concordkv
  export GOPRIVATE=concordkv.invalid
  quietly go -C go mod edit -require="$module@$commit"
  quietly go -C go mod tidy
  quietly go -C go build
  build_cpp . build -DREPOSITORY="file://$root" -DCOMMIT="$commit"
  try_programs
}

for part in ${1:-archive repository}; do
  "with_$part"
done
echo "test-package: passed"
