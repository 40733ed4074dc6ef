#!/bin/sh
# Runs inside the image, as its user. $1 is its entry point, and $2 its health check.
set -eu
# shellcheck source=packaging/containers/server.sh
. /mnt/server.sh

[ "$(id -u):$(id -g)" = 10001:10001 ] || fail "the user of the image is $(id)"
[ -z "$(find /opt/concordkv -writable)" ] || fail "the user can change the programs"
! $2 2>/dev/null || fail "the health check passes without a server"
start sh -c "exec $1"
write first
$2 --retry 5 >/dev/null || fail "the health check fails"
has_loaded /opt/concordkv/concord.aot || fail "the server does not use its start-up cache"
has_loaded epoll_x86_64 || fail "the server does not use epoll"
stop
[ -d /data/wal ] || fail "the data is not in the volume"
start_with_tls sh -c "exec $1"
has_provider BoringSSL || fail "the server does not use BoringSSL"
expect first
stop
