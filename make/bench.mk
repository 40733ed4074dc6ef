##@ Measure

bench: cache $(bench-jar) ## measure a cluster; ETCD=path compares it with that etcd binary
	@ETCD='$(ETCD)' ROUNDS='$(ROUNDS)' bench/run.sh

bench-tls: cache $(bench-jar) ## measure puts, lists, watches and a rolling restart with mutual TLS, beside ETCD=path and BEFORE=path/bin/etcd
	@export ETCD='$(ETCD)' ROUNDS='$(ROUNDS)' && $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms512m -Xmx512m \
	  $(bench) io.concordkv.bench.ProductionBench

bench-report: stamp $(bench-jar) cache ## measure again beside ETCD=path, and write the benchmark pages and the chart; only some: PARTS='cluster backups'
	@ETCD='$(ETCD)' bench/report.sh $(PARTS)

chart: $(bench-jar) ## draw the charts of the ratios to etcd from docs/internals/cluster-benchmarks.md, or from RUN=file with the output of a benchmark
	@$(java) $(bench) io.concordkv.bench.chart.RatioChart '$(or $(RUN),docs/internals/cluster-benchmarks.md)' \
	  docs/images/beside-etcd.svg $(if $(RUN),,docs/images/beside-etcd-summary.svg)

bench-breadth: build-tests cache $(if $(ETCD),,etcd) ## measure each feature through each interface, beside etcd: FEATURES=put,import INTERFACES=http,go ROUNDS=3
	@ETCD='$(or $(ETCD),$(etcd37))' FEATURES='$(FEATURES)' INTERFACES='$(INTERFACES)' COUNT='$(COUNT)' ROUNDS='$(ROUNDS)' \
	  python3 -B bench/breadth

bench-transactions: cache $(bench-jar) ## measure transfers, hot keys and a counter, beside ETCD=path and BEFORE=path/bin/etcd
	@export ETCD='$(ETCD)' BEFORE='$(BEFORE)' WORKLOADS='$(WORKLOADS)' && $(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.TransactionsBench

bench-stalls: cache $(bench-jar) ## measure what other clients notice of long operations: COUNT=1000000 WORKLOADS=lease-expiry,delete-range ETCD=path
	@export ETCD='$(ETCD)' COUNT='$(COUNT)' WORKLOADS='$(WORKLOADS)' && $(java) -XX:+UseSerialGC -Xmn640m -Xmx1g \
	  $(bench) io.concordkv.bench.stalls.StallsBench

bench-kubernetes: cache $(bench-jar) ## measure and check the requests of Kubernetes: COUNT=15000,150000 pods, ETCD=path, MINUTES of steady load
	@export ETCD='$(ETCD)' COUNT='$(COUNT)' MINUTES='$(MINUTES)' TARGETS='$(TARGETS)' ETCD_QUOTA_BACKEND_BYTES=68719476736 && \
	  $(java) -XX:+UseSerialGC -Xmn640m -Xmx1500m $(bench) io.concordkv.bench.kubernetes.KubernetesBench

bench-queries: cache $(bench-jar) ## compare answers and speeds of queries with SQLite, PostGIS, DuckDB and Prometheus: PARTS='text geo analytics series load'
	@ROUNDS='$(ROUNDS)' bench/queries/run.sh $(PARTS)

bench-catch-up: build $(bench-jar) ## measure the recovery of a node that missed MB=1024 megabytes
	@$(java) $(bench) io.concordkv.bench.CatchUp '$(MB)'

bench-groups: build $(bench-jar) ## measure idle and active Raft groups
	@bench/groups.sh

bench-keyspaces: cache $(bench-jar) ## measure COUNT=1000 small keyspaces on three nodes; with ETCD=path, 20 beside as many etcd clusters
	@export ETCD='$(ETCD)' COUNT='$(COUNT)' && $(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.KeyspacesBench

bench-tenants: cache $(bench-jar) ## measure a quiet tenant beside a flood, and COUNT=100 small control planes: ETCD=path WORKLOADS=puts,cost SECONDS_PER=10 MEMBERS=3
	@export ETCD='$(ETCD)' COUNT='$(COUNT)' WORKLOADS='$(WORKLOADS)' && $(java) -XX:+UseSerialGC -Xmn640m -Xmx1g \
	  -XX:TieredStopAtLevel=1 $(bench) io.concordkv.bench.tenants.TenantsBench

bench-shards: cache $(bench-jar) ## measure puts and transfers on 3 to MEMBERS=9 members, and snapshots of COUNT=64 shards
	@export COUNT='$(COUNT)' WORKLOADS='$(WORKLOADS)' CONCORD_JAVA_OPTS="$${CONCORD_JAVA_OPTS--XX:TieredStopAtLevel=1}" && \
	  $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $(bench) io.concordkv.bench.ShardsBench

bench-standby: cache $(bench-jar) ## measure the lag of a standby at a round trip of 150 ms
	@bench/standby-lag.sh

bench-shadow: cache $(bench-jar) ## measure a shadow of ETCD=path, its switch and reverse replication: RATE=1000 SECONDS_PER=8 ROUNDS=3 COUNT=20000,200000
	@export ETCD='$(ETCD)' RATE='$(RATE)' SECONDS_PER='$(SECONDS_PER)' ROUNDS='$(ROUNDS)' COUNT='$(COUNT)' && \
	  $(java) -XX:+UseSerialGC -Xmn640m -Xmx1g $(bench) io.concordkv.bench.shadow.ShadowBench

bench-backups: MIB = 200
bench-backups: cache $(bench-jar) ## measure save and restore of MIB=200, also with ETCD=path, and puts with a continuous schedule; ONLY=size or cost
	@[ '$(ONLY)' = cost ] || { export ONLY=size MIB='$(MIB)' ETCD='$(ETCD)' FLAGS='--quota-backend-bytes=68719476736 $(FLAGS)' && \
	  $(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.BackupsBench; }
	@[ '$(ONLY)' = size ] || { export ONLY=cost FLAGS='--backup-target=bench=bench/target/scheduled $(FLAGS)' && \
	  $(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.BackupsBench; }

sim-scale: NODES = 3,12,48,96
sim-scale: SEED = 1
sim-scale: $(sim-jar) ## compare the writes of simulated clusters with NODES=3,12,48,96
	@$(java) -XX:+UseSerialGC -Xmx4g $(sim) io.concordkv.sim.scale.ScaleSim '$(NODES)' '$(SEED)'

bench-stores: $(bench-jar) ## compare the embedded store with RocksDB, or TARGETS=ConcordDb-bplustree,lmdb FILL=ordered: COUNT=10000000 ROUNDS=1
	@export TARGETS='$(TARGETS)' COUNT='$(COUNT)' ROUNDS='$(ROUNDS)' && $(java) -Xms32m -Xmx640m @bench/foreign-stores.args \
	  $(bench) io.concordkv.bench.engines.StoresBench

bench-engines: build $(bench-jar) ## compare storage engines alone, and maps: COUNT=1000000 ROUNDS=3 TARGETS=lsm,rocksdb CACHE=512
	@bench/engines.sh $(if $(COUNT),COUNT=$(COUNT)) $(if $(ROUNDS),ROUNDS=$(ROUNDS)) $(if $(TARGETS),TARGETS=$(TARGETS)) \
	  $(if $(CACHE),CACHE=$(CACHE)) $(if $(WORKLOADS),WORKLOADS=$(WORKLOADS))

bench-memtables: build $(bench-jar) ## measure memtables alone
	@$(java) -XX:+UseParallelGC -Xms2g -Xmx2g -XX:+UseTransparentHugePages $(bench) \
	  io.concordkv.bench.engines.MemtableBench

bench-queues: build $(bench-jar) ## measure embedded maps as queues, after many removals
	@$(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.QueueBench

bench-log-size: build $(bench-jar) ## measure the log compression of the embedded store
	@$(java) $(bench) io.concordkv.bench.LogSize

test-benchmark: ROUNDS = 1
test-benchmark: export SECONDS_PER ?= 1
test-benchmark: export WARMUP ?= 1
test-benchmark: export PREPARE ?= 5
test-benchmark: export STEPS ?= single
test-benchmark: bench ## run a short benchmark, to check that it works
