#!/bin/sh
# Measures a fresh three-node cluster of what was built here; with ETCD=path, interleaved with one of
# that binary. Shorter or narrower with ROUNDS=1 SECONDS_PER=2 PREPARE=5 WARMUP=1 WORKLOADS=put,get CLIENTS=100.
# STEPS=start,slices,load,single,lone,idle,memory measures new nodes; STEPS=none or WORKLOADS=none leaves a part out.
# Each client has a connection of its own, up to CONNECTIONS=100.
# WITH=tls, WITH=auth or WITH=tls,auth measures secured clusters.
# AT=0 asks the leader only, AT=1 a follower, AT=3 a learner (which takes WORKLOADS=get-serializable).
# BEFORE=path/bin/etcd measures an earlier build in place of etcd.
# BENCH_ENDPOINTS=urls and BENCH_ETCD_ENDPOINTS=urls measure existing clusters: see docs/internals/cluster-benchmarks.md.
# OURS=path measures another launcher of ours; JSON=file keeps the figures as JSON lines.
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P) || exit 1
home=$("$root/bin/find-jdk") || exit $?
jar=$root/bench/target/concord-bench.jar
if [ ! -r "$jar" ]; then
  echo "the load program is not built yet: run  make build-tools  in $root" >&2
  exit 1
fi
exec "$home/bin/java" -XX:+UseSerialGC -Xms256m -Xmx256m -Xshare:auto --enable-native-access=ALL-UNNAMED \
  --sun-misc-unsafe-memory-access=allow -Dconcord.root="$root" -jar "$jar" "$@"
