#!/bin/sh
# Runs the server of the image on emulated processors, and without native libraries. All runs share one data directory.
set -eu
# shellcheck source=packaging/containers/server.sh
. /mnt/server.sh
jvm=/usr/lib/jvm/java-25-openjdk
export CONCORD_JAVA_HOME=$jvm-amd64

start_emulated() { # JAVA_COMMAND
  mkdir -p /tmp/emulated/bin
  cp $jvm-amd64/release /tmp/emulated/
  printf '#!/bin/sh\nexec %s "$@"\n' "$1" >/tmp/emulated/bin/java
  chmod +x /tmp/emulated/bin/java
  start_with_tls env CONCORD_JAVA_HOME=/tmp/emulated concord server
  has_provider BoringSSL || fail "the server does not use BoringSSL"
}

echo "test-package: x86-64 without AVX"
start_emulated "qemu-x86_64 -cpu Westmere $jvm-amd64/bin/java"
has_loaded concord.aot || fail "the server does not use its start-up cache"
write westmere
stop

# The start-up cache for x86-64 is still there, and the JVM must ignore it.
echo "test-package: arm64"
start_emulated "qemu-aarch64 -cpu cortex-a72 $jvm-arm64/bin/java"
has_loaded epoll_aarch_64 || fail "the server does not use epoll"
expect westmere
write arm64
stop

echo "test-package: no native libraries"
for jar in /opt/concordkv/lib/*.jar; do
  zip --quiet --delete "$jar" '*.so' >/dev/null 2>&1 || [ $? -eq 12 ] # 12: the jar has none
done
start_with_tls concord server
has_provider JDK || fail "the server does not fall back to the TLS of the JDK"
expect arm64
seq 200000 | concord put large >/dev/null
concord backup save /tmp/backup --yes >/dev/null
concord backup verify /tmp/backup >/dev/null
! has_loaded 'libnetty\|liblz4\|zstd' || fail "the server has found a native library"
stop
