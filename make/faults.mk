##@ Search for faults

sim: $(sim-jar) ## simulate a cluster for each of SEEDS=1-100; a single seed repeats its run
	@$(java) -XX:+UseSerialGC -Xmx2g -jar $(sim-jar) '$(SEEDS)' 'NODES=$(NODES)' 'SECONDS=$(SECONDS)' \
	  'CLIENTS=$(CLIENTS)' 'KEEP=$(KEEP)' 'ON=$(ON)' 'OFF=$(OFF)' 'BEYOND=$(BEYOND)'

sim-shards: ## the same with keyspaces and transactions in every seed, under all faults
	@$(MAKE) --no-print-directory sim ON='keyspaces,transactions,all_faults,$(ON)'

sim-engines: SEEDS = 1-1000
sim-engines: $(sim-jar) ## simulate an engine on a failing disk for each of SEEDS=1-1000; ENGINE=lsm tests only that one
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.engine.EngineSim '$(SEEDS)' '$(ENGINE)'

sim-standby: SEEDS = 1-100
sim-standby: $(sim-jar) ## simulate switchovers and failovers between two clusters for each of SEEDS=1-100
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.standby.StandbyRun '$(SEEDS)'

sim-operator: SEEDS = 1-100
sim-operator: $(sim-jar) ## simulate commands for backups and standbys in any order for each of SEEDS=1-100
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.operator.OperatorRun '$(SEEDS)'

sim-shadow: SEEDS = 1-200
sim-shadow: $(sim-jar) ## simulate a migration from etcd with a careless operator for each of SEEDS=1-200
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.shadow.ShadowRun '$(SEEDS)'

sim-aging: SEEDS = 1-10
sim-aging: $(sim-jar) ## simulate 90 days of backups under wrong clocks for each of SEEDS=1-10
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.operator.AgingRun '$(SEEDS)'

sim-stores: SEEDS = 1-1000
sim-stores: $(sim-jar) ## simulate an embedded store with crashes and disk failures for each of SEEDS=1-1000; ENGINE=lsm
	@$(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.store.StoreSim '$(SEEDS)' '$(ENGINE)'

sim-determinism: $(sim-jar) ## check that two garbage collectors and the interpreter give equal runs
	@mkdir -p testing/sim/target/traces && \
	for way in -XX:+UseSerialGC -XX:+UseParallelGC -Xint; do \
	  $(java) $$way -Xmx1g -jar $(sim-jar) '$(SEEDS)' 'SECONDS=$(SECONDS)' TRACES=1 | grep '^trace' \
	    > "testing/sim/target/traces/$${way#-}" || exit 1; \
	  cmp "testing/sim/target/traces/XX:+UseSerialGC" "testing/sim/target/traces/$${way#-}" || exit 1; \
	done && echo "the same runs"

# Each bug gets new classes, so the optimizing compiler would cost more time than it saves.
mutants: SEEDS = 1-200
mutants: $(sim-jar) ## plant known bugs one by one and check that the simulator notices them: ROWS=R1,R4 or all
	@$(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -Xmx2g $(sim) \
	  io.concordkv.sim.mutant.MutantSeries '$(SEEDS)' '$(SECONDS)' '$(ROWS)'

mutants-by-tests: $(compiled) ## plant the known bugs that name a test, and check that it fails: ROWS=T7,K4 or all
	@$(maven) -q -N dependency:copy -DoutputDirectory=target/mutants -Dmdep.stripVersion \
	  -Dartifact='org.junit.platform:junit-platform-console-standalone:$${junit.version}'
	@testing/sim/mutants/by-tests.sh '$(ROWS)'

mutation: $(compiled) ## let PIT change the code, and list the changes that no test notices: AREA=mvcc or all
	@testing/mutation/run.sh '$(AREA)'

chaos: SECONDS = 60
chaos: build $(sim-jar) ## disturb real clusters: RUNS=10 of SECONDS=60, from SEED on
	@export CONCORD_JAVA_OPTS='-Xmx512m' && $(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.chaos.ChaosSeries \
	  '$(RUNS)' '$(SECONDS)' '$(SEED)' target/chaos "$$PWD/bin/concord" server

bank: SECONDS = 60
bank: build $(sim-jar) ## move money between keyspaces of a real cluster under faults: SECONDS=60, SEED
	@export CONCORD_JAVA_OPTS='-Xmx512m' && $(java) -XX:+UseSerialGC -Xmx1g $(sim) io.concordkv.sim.chaos.BankRun \
	  '$(SECONDS)' '$(SEED)' target/bank "$$PWD/bin/concord" server

bank-restores: SECONDS = 60
bank-restores: RESTORES = 100
bank-restores: $(compiled) ## `make bank` with a schedule on S3, then RESTORES=100 restores to random times; it needs rclone 1.65
	@$(call long-tests,long,RestoredBankIT) -Dbank.seconds='$(SECONDS)' -Dbank.restores='$(RESTORES)'

crash: MINUTES = 10
crash: $(sim-jar) ## kill processes with an embedded store for MINUTES=10, from SEED on
	@$(java) -XX:+UseSerialGC -Xmx512m $(sim) io.concordkv.sim.crash.CrashSeries '$(MINUTES)' '$(SEED)' target/crash

soak: MINUTES = 30
soak: CONCORD = bin/concord
soak: build $(bench-jar) ## run three members for MINUTES=30, and fail if their resources grow; CONCORD=other/bin/concord tests that build
	@export CONCORD_JAVA_OPTS="-Xmx256m $$CONCORD_JAVA_OPTS" && $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m $(bench) \
	  io.concordkv.bench.soak.SoakRun '$(MINUTES)' '$(CONCORD)'

crash-points: DRAWS = 3
crash-points: MODULE = storage
crash-points: $(compiled) ## cut the power after each disk operation of 2,000 changes, with DRAWS=3 random outcomes; ENGINE=Lsm
	@$(call long-tests,$(any-tag),$(ENGINE)*CrashTest) -Dconcord.crash.batches=250 -Dconcord.crash.draws='$(DRAWS)'

every-byte: SEED = 0
every-byte: MODULE = storage
every-byte: $(compiled) ## change each byte of engine and log files in turn; SEED=0 chooses the bits
	@$(call long-tests,$(any-tag),*EveryByteTest) -Dconcord.damage.step=1 -Dconcord.damage.seed='$(SEED)'

fuzz: SECONDS = 60
fuzz: ## give damaged bytes to all decoders, SECONDS=60 each
	@$(maven) $(every-tag) test -Dtest='MessageCodecTest#damaged*,EnvelopeCodecTest#a_damaged*,CommitRecordTest#damaged*,JsonEngineTest#a_damaged*,ManifestEditProperty,*DecodingProperty' \
	  -Dfuzz.seconds='$(SECONDS)' -Dsurefire.failIfNoSpecifiedTests=false

stress: TIMES = 20
stress: MODULE = stress
stress: $(compiled) ## search for data races with TIMES=20 times the runs of a build
	@$(call long-tests,$(any-tag),*StressTest) -Dstress.times='$(TIMES)'

differential: REQUESTS = 10000
differential: SEED = 1
differential: cache $(bench-jar) ## compare the answers to REQUESTS=10000 generated requests with those of ETCD=path
	@$(java) -XX:+UseSerialGC -Xmx512m -Dio.netty.leakDetection.level=disabled $(bench) \
	  io.concordkv.bench.differential.DifferentialRun '$(ETCD)' "$$PWD/bin/etcd" '$(REQUESTS)' '$(SEED)'
