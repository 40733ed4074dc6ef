#!/bin/sh
# Tries the programs of examples/failover as a new user does, in an empty directory: first with nothing but the archive
# of `make dist`, then with nothing but the Git URL of the last commit. Before that, it tries the archive with a runtime
# where no other Java can be found. $1 may be `records`, `runtime`, `archive` or `repository` for one part, or
# `containers` for the image, the Debian package and other processors.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
java=$("$root/bin/find-jdk")/bin/java
module=concordkv.invalid/concordkv.git/clients/go
languages='java go cpp python typescript'
version=$(sed -n 's#^  <version>\(.*\)</version>#\1#p' "$root/pom.xml")
trial=test-package
. "$root/packaging/trial.sh"

has_ended() { ! kill -0 "$1"; }
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

await_rounds() {
  for name in $languages; do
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

# Runs the programs, with the servers in $home and the Java libraries $libraries.
try_programs() {
  start_members
  start_program java "$java" --enable-native-access=ALL-UNNAMED -cp "$libraries" Counter.java
  start_program go go/counter
  start_program cpp build/counter
  start_program python python/bin/python counter.py
  start_program typescript node typescript/counter.mjs
  await_rounds "with three nodes"
  kill_leader
  await_rounds "after the loss of the leader"

  concord put stop now >/dev/null
  for name in $languages; do
    await "the $name program has ended" has_ended "$(cat "$name.pid")"
    wait "$(cat "$name.pid")" || fail "the $name program failed"
    rm "$name.pid"
    echo "test-package: $name counted $(wc -l <"$name.numbers") times, and repeated $(grep -c repeated "$name.log") rounds"
  done
  [ -z "$(sort ./*.numbers | uniq -d)" ] || fail "two holders of the lock have written the same number"
  writes=$(concord get counter -w json | sed 's/.*"version": *\([0-9]*\).*/\1/')
  [ "$(concord get counter --print-value-only)" = "$writes" ] || fail "the counter is not $writes, the number of its writes"
  end_processes
}

enter() {
  echo "test-package: with $2"
  mkdir -p "$work/$1/go" "$work/$1/typescript"
  cd "$work/$1"
  cp "$root"/examples/failover/Counter.java "$root"/examples/failover/counter.cpp "$root"/examples/failover/CMakeLists.txt .
  cp "$root/examples/failover/counter.go" go/
  quietly go -C go mod init counter
}

install_python() { # SOURCE
  cp "$root/examples/failover/counter.py" .
  quietly python3 -m venv python
  quietly python/bin/pip install "$1"
}

# npm installs no folder of a repository, so both ways pack the client.
build_typescript() (
  cd "$home/clients/typescript"
  quietly npm ci --no-audit
  quietly npm pack
  cd "$home/../typescript"
  cp "$root/examples/failover/counter.mts" .
  echo '{}' >package.json
  quietly npm install --no-audit "$home"/clients/typescript/concordkv-client-*.tgz typescript@7.1.2
  quietly node_modules/.bin/tsc --strict --module nodenext --target es2023 counter.mts
)

build_cpp() { # SOURCES DIRECTORY OPTION...
  sources=$1 directory=$2
  shift 2
  quietly cmake -S "$sources" -B "$directory" -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0 "$@"
  quietly cmake --build "$directory" -j "$(nproc)"
}

# Replaces the shell by a program of $home, for which neither a variable, nor the PATH, nor a search leads to Java.
without_java() { # PROGRAM ARGUMENT...
  program=$1
  shift
  exec env -i PATH="$PWD/path" HOME="$PWD" CONCORD_JDK_PLACES="$PWD/path" "$home/bin/$program" "$@"
}

over_tls() (without_java concord --command-timeout=60s --endpoints="https://127.0.0.1:$port" --cacert=server.pem "$@")

with_runtime() {
  echo "test-package: with the archive that has a runtime"
  mkdir -p "$work/runtime/path"
  cd "$work/runtime"
  tar xzf "$root/target/concordkv-$version"-*-"$(uname -m)".tar.gz
  home=$(echo "$(pwd -P)"/concordkv-*)
  for program in cat cksum cut dirname env find getconf mv nproc readlink rm sed sort stat sync tail; do
    ! command -v $program >/dev/null || ln -s "$(command -v $program)" path/
  done
  mv "$home/runtime" hidden
  ! (without_java concord --version) >build.out 2>&1 || fail "the programs find a Java outside of the archive"
  mv hidden "$home/runtime"

  (without_java start-up-cache) >cache.log 2>&1
  [ -s "$home/concord.aot" ] && [ -s "$home/concord-client.aot" ] || fail "the start-up cache was not made"

  quietly openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=server \
    -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.pem
  without_java concord server --data-dir=data --cert-file=server.pem --key-file=server.key \
    --listen-client-urls="https://127.0.0.1:$port" --listen-peer-urls="http://127.0.0.1:$((port + 3))" >server.log 2>&1 &
  echo $! >server.pid
  await "the server is healthy" over_tls endpoint health
  maps=/proc/$(cat server.pid)/maps
  if [ -r "$maps" ]; then
    grep -qF "$home/runtime/lib/server/libjvm.so" "$maps" || fail "the server does not use the runtime of the archive"
    grep -qF "$home/concord.aot" "$maps" || fail "the server does not use its start-up cache"
    ! grep -qF "${java%/bin/java}/" "$maps" || fail "the server uses files of the JDK"
  fi

  quietly over_tls plugin list
  for plugin in json-schema kafka ldap oidc webhook; do
    grep -qw $plugin build.out || fail "the plugin $plugin is not listed"
  done
  quietly over_tls validator create shops --prefix=shop/ --set='schema={"required":["about"]}'
  ! over_tls put shop/0 '{}' >build.out 2>&1 && grep -q 'validator shops refuses' build.out || fail "the validator refuses nothing"
  # The text is "café" in an encoding that the base of Java lacks.
  printf 'id,about\n1,fresh cakes caf\216\n' >shops.csv
  quietly over_tls import shops.csv 'shop/{id}' --encoding=x-MacRoman
  quietly over_tls index create shops --prefix=shop/ --text=about:english
  [ "$(over_tls index search shops cake --keys-only)" = shop/1 ] || fail "the index finds nothing"
  curl --fail --silent --noproxy '*' --cacert server.pem "https://127.0.0.1:$port/console/" | grep -q '<script' || fail "there is no console"
  "$home/runtime/bin/jcmd" "$(cat server.pid)" JFR.start duration=1s filename=profile.jfr | grep -q Started || fail "jcmd makes no profile"
  end_processes
}

# The archive can be audited: it has the right checksum, names its commit, and lists its libraries.
with_records() {
  echo "test-package: checksums, commit and bill of materials"
  mkdir "$work/records"
  cd "$work/records"
  (cd "$root/target" && sha256sum --check --quiet "concordkv-$version.sha256") || fail "a checksum is wrong"
  tar xzf "$root/target/concordkv-$version.tar.gz"
  home=$(echo "$PWD"/concordkv-*)
  "$home/bin/concord" version | grep -q "^Git commit: $(git -C "$root" rev-parse --short=12 HEAD)" || fail "the archive names another commit"
  python3 "$root/packaging/check_bom.py" "$home" || fail "the bill of materials differs from the jars"
  [ -s "$home/javadoc/io/concordkv/client/KvClient.html" ] || fail "the archive has no Javadoc"
  [ -s "$home/site/shop.html" ] || fail "the archive has no website"
  for library in "$home"/maven/io/concordkv/*/*/*-"$version".jar; do
    "${java%java}jar" --list --file "${library%.jar}-sources.jar" >sources
    lacking=$("${java%java}jar" --list --file "$library" | sed -n '/[$]/!s/[.]class$/.java/p' | grep -vxFf sources | xargs)
    [ -z "$lacking" ] || fail "the sources of ${library##*/} lack $lacking"
  done

  echo changed >>"$(echo "$home"/lib/guava-*.jar)"
  rm "$home"/lib/gson-*.jar
  : >"$home/lib/extra-1.jar"
  [ "$(python3 "$root/packaging/check_bom.py" "$home" 2>&1 | wc -l)" -eq 3 ] || fail "a changed, a missing or an extra jar is not noticed"
}

with_archive() {
  enter archive "the archive"
  tar xzf "$root/target/concordkv-$version.tar.gz"
  home=$(echo "$PWD"/concordkv-*)
  libraries=$(find "$home/lib" -name '*.jar' ! -name '*slf4j*' ! -name '*logback*' | tr '\n' :)
  quietly "$home/bin/concord" plugin list
  for plugin in "$root"/plugins/*/src; do
    plugin=$(basename "${plugin%/src}")
    [ "$plugin" = api ] || grep -qw "$plugin" build.out || fail "the archive lacks the plugin $plugin"
  done
  quietly "$root/packaging/spring/check.sh" "$home"
  install_python "$home/clients/python"
  build_typescript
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
  install_python "git+file://$root@$commit#subdirectory=clients/python"
  build_typescript
  # These variables stand for the global settings in the README of the Go client.
  export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$root.insteadOf" GIT_CONFIG_VALUE_0=https://concordkv.invalid/concordkv
  export GOPRIVATE=concordkv.invalid
  quietly go -C go mod edit -require="$module@$commit"
  quietly go -C go mod tidy
  quietly go -C go build
  build_cpp . build -DREPOSITORY="file://$root" -DCOMMIT="$commit"
  try_programs
}

with_containers() {
  cd "$work"
  quietly "$root/packaging/deb.sh"
  set -- "$root/packaging/containers/check.sh" image debian processors
  [ "$(id -u)" -eq 0 ] || set -- sudo --preserve-env=DEBIAN_MIRROR,PREVIOUS_DEB "$@"
  "$@"
}

for part in ${1:-records runtime archive repository containers}; do
  "with_$part"
done
echo "test-package: passed"
