#!/bin/bash
# Measures the lag of a standby at a round trip of 150 ms, at half the primary's highest rate of puts.
# SECONDS_PER=15 is the time of each phase. It needs the 20 ports of 127.0.0.1 from PORT on.
set -euo pipefail
root=$(dirname -- "$0")/..
port=${PORT:-24640}
work=$(mktemp -d)
trap '"$root/bin/concord" cluster stop --dir="$work/pair" >&2 && rm -r "$work"' EXIT

"$root/bin/concord" cluster start --standby --config=/dev/null --dir="$work/pair" --round-trip=150 \
  --client-port-base="$port" --peer-port-base=$((port + 2)) >&2
"$("$root/bin/find-jdk")/bin/java" -XX:+UseSerialGC -Xmx256m --enable-native-access=ALL-UNNAMED \
  --sun-misc-unsafe-memory-access=allow -cp "$root/bench/target/concord-bench.jar" \
  io.concordkv.bench.stalls.StandbyLagBench "127.0.0.1:$port" "127.0.0.1:$((port + 1))" "${SECONDS_PER:-15}"
