# `make help` lists the targets. All of them use Maven with the JDK that bin/find-jdk finds.
.DEFAULT_GOAL := help
SHELL := /bin/sh
.DELETE_ON_ERROR:

SEEDS ?= 1-100
NODES ?= 0
SECONDS ?= 30
RUNS ?= 10
SEED ?=
CLIENTS ?=
KEEP ?=
MINUTES ?=
OFF ?=
ON ?=
BEYOND ?=
MVN ?= mvn
ROUNDS ?=
MB ?= 1024
COUNT ?=
TARGETS ?=
CACHE ?=
WORKLOADS ?=
ROWS ?=
ENGINE ?=
TIMES ?=
DRAWS ?=
MODULE ?=
CLASS ?=
OPTIONS ?=
PROPERTY ?=
AMOUNT ?= full
$(if $(filter small sample full,$(AMOUNT)),,$(error AMOUNT must be sample or full))
AREA ?=
# The commit of the last release. testing/kubernetes reads this line, too.
FROM ?= a57910af
ROTATION ?= $(shell tr -cd 0-9 <.ci/rotation)
RESULTS ?= $@
BASE ?=
RUNTIME ?=
VERSION ?=
jar := cli/target/concord.jar
sim-jar := testing/sim/target/concord-sim.jar
bench-jar := bench/target/concord-bench.jar
sources-of = $(shell find $(1) \( -name target -o -name node_modules -o -path '*/src/test' \) -prune -o -type f ! -name '*.md' -print)
sources := pom.xml $(call sources-of,proto lib core features server plugins clients/java cli)

# With the default sizes, the JVM collects the whole heap again and again while the compiler and the linters load.
maven-memory = -XX:+UseSerialGC -Xms768m -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m
# Maven's own libraries would cause warnings about Unsafe.
maven-options = $(maven-memory) --sun-misc-unsafe-memory-access=allow
commit = $$(git describe --always --dirty --abbrev=12 --exclude='*' 2>/dev/null || echo unknown)
# Maven with a suitable JDK, or one clear message if there is none.
maven = JAVA_HOME=$$(bin/find-jdk) && MAVEN_OPTS="$${MAVEN_OPTS-$(maven-options)}" && export JAVA_HOME MAVEN_OPTS && \
  $(MVN) -B -ntp -Dbuild.commit=$(commit)
# Packages with the options $(1), and prints a line for each module, and all warnings and errors.
# Maven ends with codes for the terminal, and without a line end.
package-with = { $(maven) -T 2 -Dstyle.color=never $(1) package; printf '\nexit %s\n' $$?; } | \
  while read -r first rest; do \
  case "$$first $$rest" in \
    exit\ *) exit "$$rest" ;; \
    '[INFO] Building '*/*]) echo "  $$rest" ;; \
    ' ' | *'[0m ' | '[INFO] '* | '[WARNING] Overwriting '* | *'reading dependency state'* | *'JAR will be empty'*) ;; \
    *) echo "$$first $$rest" ;; \
  esac; done
# Packages the modules $(1) without tests.
package = $(call package-with,-Dmaven.test.skip=true -pl $(1) -am)
# Scripts put all of cli/target/lib on the class path, so it must not keep the modules of another version.
project-version = $(shell sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
drop-stale-jars = $(if $(filter-out %/base-$(project-version).jar,$(wildcard cli/target/lib/base-*.jar)),rm -rf cli/target/lib $(jar))
java = home=$$(bin/find-jdk) && "$$home/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
bench = -Dconcord.root=. -cp $(bench-jar)
sim = -cp $(sim-jar)
# Runs the tests with the tags $(1) of the classes $(2), or of all if that is empty. See testing/runner.
run-tests = modules=$$(testing/select.sh --folders '$(MODULE)') && $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
  -cp "testing/runner/target/classes:$$(cat testing/runner/target/test-classpath)" io.concordkv.runner.TestRun $$modules \
  '--tags=$(1)' '--classes=$(2)' '--xml=target/test-results/$(RESULTS).xml' "@$$PWD/testing/jvm.args" "-Dconcord.root=$$PWD"
comma := ,
gate-tags := !long & !protocol & !upgrade
# The optimizing compiler would cost short tests more processor time than it saves.
quick-tests = $(call run-tests,$(gate-tags),$(1)) -XX:TieredStopAtLevel=1 \
  -Djunit.jupiter.execution.timeout.default=10m $(2) $(addprefix -D,$(PROPERTY)) $(OPTIONS)
# Narrows a run to the tags $(1), and its IT classes to the tags $(2). It never narrows named classes.
only = $(if $(CLASS),,'--tags=$(gate-tags) & $(1)' '--integration-tags=$(gate-tags) & $(2)')
long-tests = $(call run-tests,$(1),$(2)) -Dconcord.repetitions='$(AMOUNT)' -Dconcord.rotation='$(ROTATION)' \
  -Djunit.jupiter.execution.timeout.default=6h $(OPTIONS)
is-sample = $(filter sample,$(AMOUNT))
# The simulator's seeds in .ci/run. Each rotation has new ones.
rotation-seeds = $(ROTATION)000-$(ROTATION)$(if $(is-sample),003,099)
any-tag := any() | none()
# For Maven's own runs of tests: includes those with the tag `long`, and runs those with the tag `scaled` in full.
every-tag = -Plong

# Each target with a plain name.
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9-]*\):.*/\1/p' Makefile)

##@ Build

help: ## list the targets
	@awk -F ':.*## ' '/^##@ / {print substr($$0, 5)} /^[a-z0-9-]+:.*## / {printf "  make %-19s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: $(jar) ## compile and package the programs without tests
	@bin/start-up-cache once

build-tools: $(sim-jar) $(bench-jar) ## compile the simulator and the load programs; their targets do so, too

shipped := :cli,:json-schema,:kafka,:ldap,:oidc,:webhook
$(jar): $(sources)
	@echo "building ConcordKV ..."
	@$(drop-stale-jars)
	@$(call package,$(shipped))
	@touch $@

$(sim-jar): $(sources) $(call sources-of,testing/testkit testing/sim/src testing/sim/pom.xml)
	@echo "building the simulator ..."
	@$(call package,:sim)
	@touch $@

$(bench-jar): $(sources) $(call sources-of,bench/src bench/pom.xml)
	@echo "building the load programs ..."
	@$(call package,:bench)
	@touch $@

# The start-up cache is used only with the jars and the JDK of its creation. Creating it takes longer
# than compiling one file. So a build renews it once for each commit. After edits, the JVM starts without
# it until a target that runs or measures servers renews it.
cache := cli/target/concord.aot
cache: $(cache).jars ## renew the start-up cache of the JVM after edits

$(cache).jars: $(jar) $(cache) $(cache).key $(wildcard cli/target/lib/*.jar)
	@bin/start-up-cache

# A missing file renews the cache. The cache that the tests make has no key.
$(cache) $(cache).key:

# `make build` leaves the starter out. Its jar has the version in its name, so this file stands for it.
starter := clients/spring/target/packaged
$(starter): $(jar) $(call sources-of,clients/junit clients/spring)
	@$(call package,clients/spring)
	@touch $@

# A commit changes no source file, so the jar may name an earlier one.
stamp: $(jar)
	@[ "$$(cat cli/target/classes/META-INF/concordkv/commit)" = "$(commit)" ] || $(call package,:cli)

dist: stamp $(starter) ## pack two archives into target, with and without a Java runtime, and their checksums and bill of materials
	@$(maven) -q -Pbom -pl $(shipped) -am cyclonedx:makeAggregateBom
	@packaging/dist.sh

release: ## set and commit VERSION=1.2.0, record its API and data, and pack the archives; it tags and publishes nothing
	@packaging/release.sh '$(VERSION)'

javadoc: $(starter) ## write the Javadoc of the supported API to target/javadoc
	@rm -rf target/javadoc && mkdir -p target
	@packaging/javadoc.sh target/javadoc

deb: stamp $(starter) ## make a Debian package with a systemd service; RUNTIME=own includes Java
	@packaging/deb.sh '$(RUNTIME)'

install: ## install the Java modules in the local Maven repository, with sources and Javadoc
	@$(maven) -q -Pdocumented -Dmaven.test.skip=true -pl :client,:embedded,:junit,:concordkv-spring-boot-starter -am install

deps: ## download all dependencies
	@$(maven) -q dependency:go-offline -DexcludeGroupIds=io.concordkv

screenshots: cache ## make the pictures of the web console in docs/images again, from the demo
	@DOCUMENT_PICTURES=1 features/console/check.sh

format: ## format the code
	@$(maven) -q spotless:apply

clean: ## delete all build results
	rm -rf target */target */*/target

##@ Run

hash := \#
# Not empty if config.env has a setting of servers. It may be in UTF-16.
describes-nodes = $(shell cat config.env 2>/dev/null | tr -d '\000' | tr '\r' '\n' | cut -d '$(hash)' -f 1 | grep -aiE 'SERVER_[A-Z_]+ *=')

server: cache ## run the nodes of config.env in the foreground, or else a single node with data in ./data
	@exec bin/concord $(if $(describes-nodes),cluster run,server)

client: build ## open an interactive prompt to a running node
	@$(if $(describes-nodes),CLIENT_SERVERS="$$(bin/concord cluster endpoints)") bin/concord shell

cluster: cache ## start nodes in the background, three or as config.env says; DATACENTERS=3 or STANDBY=true for several sites
	@bin/concord cluster start $(if $(DATACENTERS),'--datacenters=$(DATACENTERS)') $(if $(STANDBY),'--standby=$(STANDBY)') \
	  $(if $(ROUND_TRIP),'--round-trip=$(ROUND_TRIP)')

demo: cache ## run a cluster with sample data and load, to show the web console
	@bin/concord demo

stop-cluster: ## stop the nodes of make cluster
	@if [ -r $(jar) ]; then bin/concord cluster stop; else echo "nothing was built, so nothing runs"; fi

stop: stop-cluster ## same as stop-cluster

clean-data: ## stop the cluster, and delete its data and that of the single node
	@if [ -r $(jar) ]; then bin/concord cluster delete; fi
	rm -rf .cluster data data-node1 data-node2 data-node3

##@ Test

# All modules with their tests. The list has the directories, so that a deleted file counts as a change.
compiled := target/tests-compiled
$(compiled): $(sources) $(shell find */pom.xml */*/pom.xml $(wildcard */src/main */src/test */*/src/main */*/src/test))
	@echo "building ConcordKV and its tests ..."
	@$(drop-stale-jars)
	@$(call package-with,-Pfor-runner)
	@touch $(jar) $(sim-jar) $(bench-jar)
	@bin/start-up-cache outdated
	@mkdir -p target && touch $@

build-tests: $(compiled) ## compile all modules with their tests; the targets below do so, too

test: $(compiled) ## run the quick tests of all Java modules; MODULE=storage or CLASS='Lsm*,WalIT' runs all but the long tests of these
	@$(call quick-tests,$(CLASS),$(if $(MODULE),,$(call only,!heavy,smoke)))

test-integration: $(compiled) ## run the slower Java tests: those with real processes and sockets, or with the tag heavy
	@$(call quick-tests,$(CLASS),$(call only,heavy,$(if $(MODULE),!long,!smoke)))

checkers := testing/lint/target/checkers
$(checkers): testing/lint/checkers.xml
	@$(maven) -q -f $< dependency:build-classpath -Dmdep.outputFile="$$PWD/$@" && touch $@

check: $(checkers) ## test and lint the modules with uncommitted changes, or else those of the last commit; BASE=main: all since that one
	@modules=$$(testing/select.sh --changed '$(BASE)') || exit; [ -z "$$modules" ] || \
	  { $(maven) -T 2 -Dselected -Pfor-runner -DskipTests=false -pl "$$modules" -am verify && \
	    $(maven) -q -pl "$$modules" spotless:check && testing/lint/check.sh $$(echo "$$modules" | tr , ' '); }

test-long: $(compiled) ## run the long tests: more seeds, crashes at every disk operation, data races, chaos; MODULE, CLASS, AMOUNT=sample
	@$(call long-tests,long | scaled,$(CLASS))

build-release: ## build the older commit FROM for test-upgrade
	@testing/build-release.sh '$(FROM)'

test-upgrade: $(compiled) ## build the older commit FROM, by default the last release, and upgrade, roll back and finalize its cluster under writes
	@old=$$(testing/build-release.sh '$(FROM)') && $(call long-tests,upgrade,RollingUpgradeIT) -Dconcord.old="$$old"

lint: $(compiled) $(checkers) ## check the code with Error Prone and NullAway, its format, and for unused dependencies
	@$(maven) -q -T 2 spotless:check
	@testing/lint/check.sh $$(testing/select.sh --folders)

lint-all: lint lint-cpp lint-go lint-python lint-typescript lint-chart lint-queries lint-ci ## run the linters and type checkers of all languages

lint-cpp: ## check the C++ client with clang-format and clang-tidy
	@clients/cpp/check.sh --lint

lint-go: ## lint the Go client, and check the format of the conformance tests
	@clients/go/check.sh --lint && testing/conformance/check.sh --lint

lint-python: ## lint the Python client and the contract, and check the client's types
	@clients/python/check.sh --lint && clients/contract/check.sh --lint

lint-typescript: $(compiled) ## lint the TypeScript client and the console, and check their types
	@clients/typescript/check.sh --lint && features/console/check.sh --lint

lint-ci: ## lint the GitHub workflows and the shell scripts; .ci/install provides actionlint and shellcheck
	@PATH="$$PWD/target/tools/bin:$$PATH" && actionlint .github/workflows/*.yml && \
	  shellcheck --severity=warning .ci/run .ci/install bin/* $$(git ls-files '*.sh')

test-all: ## install missing tools, and run all linters and tests in full: each stage of .ci/stages; it takes hours
	@AMOUNT='$(if $(filter command,$(origin AMOUNT)),$(AMOUNT),full)' .ci/run all

test-maven: ## run the tests of `make test test-integration` with plain `mvn verify`
	@rm -f $(compiled) && JAVA_HOME=$$(bin/find-jdk) $(MVN) -B -ntp verify

test-unit: $(compiled) ## run the tests of test and test-integration, except the IT classes
	@$(call quick-tests,*Test$(comma)*Property)

test-e2e: $(compiled) ## run etcdctl, jetcd and the launchers against a real cluster
	@$(call quick-tests,EtcdctlIT$(comma)JetcdIT$(comma)LauncherIT)

test-go: build ## lint and test the Go client with this build, and with ETCD=path or the etcd in the PATH
	@clients/go/check.sh '$(ETCD)'

test-java: install build ## try the Java client on Java 17 with the libraries of Spring Boot, the example plugin, and an OIDC login
	@packaging/java/check.sh

test-contract: build ## run the contract of all clients with the Java client; the targets of the other clients include it
	@clients/contract/java.sh '$(ETCD)'

test-proxies: build ## run the contract with the Java client through nginx and HAProxy; CONCORD_TEST_PROXY=nginx does so in the targets of other clients
	@clients/contract/java.sh --proxies

test-kafka: $(compiled) ## kill members and sinks, and compare a real Kafka broker with a scan
	@$(maven) -q -f plugins/kafka/broker.xml dependency:copy-dependencies
	@$(call long-tests,long,SinkFailoverIT) -Dkafka.jars="$$PWD/plugins/kafka/target/dependency"

etcd37 := $(CURDIR)/testing/etcd/target/etcd
etcd: ## build etcd 3.7 and its etcdutl in testing/etcd/target; it needs Go
	@cd testing/etcd && export GOGC=400 && go build -o target/etcd go.etcd.io/etcd/server/v3 && \
	  go build -o target/etcdutl go.etcd.io/etcd/etcdutl/v3

test-etcd: $(compiled) $(if $(ETCDS),,etcd) ## follow real clusters of etcd 3.7 with a shadow, switch and return; others: ETCDS=a/etcd,b/etcd
	@$(call long-tests,protocol,EtcdShadow*IT) -Detcd.programs='$(or $(ETCDS),$(etcd37))'

test-protocol: $(compiled) ## run h2spec and the interop cases of gRPC, with and without TLS; it needs Go
	@cd testing/protocol && nice go build -o target/ tool
	@$(call long-tests,protocol,ConformanceIT) -Dprotocol.programs="$$PWD/testing/protocol/target"

conformance: build ## run the storage tests of Kubernetes and etcd's robustness validators, also with ETCD=path; it needs Linux and Go
	@testing/conformance/check.sh '$(ETCD)'

test-console: build ## check types and lint of the web console, and test it in Chromium
	@features/console/check.sh

test-cpp: lint-cpp build ## lint and test the C++ client with this build, and with ETCD=path or the etcd in the PATH
	@clients/cpp/check.sh '$(ETCD)'

test-python: build ## the same for the Python client
	@clients/python/check.sh '$(ETCD)'

test-typescript: build ## the same for the TypeScript client
	@clients/typescript/check.sh '$(ETCD)'

test-spring: install build ## install the Spring Boot starter, and run two instances of its example while members are killed
	@examples/spring/check.sh

test-clients: test-contract test-go test-cpp test-python test-typescript test-spring ## run the tests of all these

test-package: dist ## serve without an installed Java; build programs in five languages from the archive and from a Git URL, and kill their leader
	@packaging/check.sh '$(subst $(comma), ,$(PARTS))'

test-kubernetes: build ## install the Helm chart into a real control plane, and disturb it under checked writes; it needs Linux and micromamba
	@testing/kubernetes/run.sh $(patsubst %,test_%.py,$(subst $(comma), ,$(PARTS)))

test-tenants: build ## run two API servers of Kubernetes on one cluster, each with its own certificate; it needs Linux and micromamba
	@testing/kubernetes/run.sh test_tenants.py

test-shadow: build ## move a real API server from etcd to a shadow and back: ETCD=etcd COUNT=50000 objects; it needs Linux and micromamba
	@ETCD='$(ETCD)' COUNT='$(or $(COUNT),$(if $(is-sample),500))' testing/kubernetes/run.sh test_shadow.py

test-benchmark: ROUNDS = 1
test-benchmark: export SECONDS_PER ?= 1
test-benchmark: export WARMUP ?= 1
test-benchmark: export PREPARE ?= 5
test-benchmark: export STEPS ?= single
test-benchmark: bench ## run a short benchmark, to check that it works

lint-queries: ## check types and lint of the scripts of bench-queries
	@bench/queries/run.sh lint

lint-chart: ## lint and render the Helm chart, and check the scripts of test-kubernetes
	@testing/kubernetes/run.sh lint

lint-deploy: ## lint the Dockerfile and the manifests for Kubernetes
	@deploy/check.sh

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

##@ Measure

bench: cache $(bench-jar) ## measure a cluster; ETCD=path compares it with that etcd binary
	@ETCD='$(ETCD)' ROUNDS='$(ROUNDS)' bench/run.sh

bench-tls: cache $(bench-jar) ## measure puts, lists, watches and a rolling restart with mutual TLS, beside ETCD=path and BEFORE=path/bin/etcd
	@export ETCD='$(ETCD)' ROUNDS='$(ROUNDS)' && $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms512m -Xmx512m \
	  $(bench) io.concordkv.bench.ProductionBench

bench-report: stamp $(bench-jar) cache ## measure again beside ETCD=path, and write the benchmark pages and the chart; only some: PARTS='cluster backups'
	@ETCD='$(ETCD)' bench/report.sh $(PARTS)

chart: $(bench-jar) ## draw the chart of the benchmarks from RUN=file, the output of `make bench` with ETCD=path
	@$(java) $(bench) io.concordkv.bench.chart.RatioChart '$(RUN)' docs/images/beside-etcd.svg

bench-clients: build-tests cache ## measure CPU time and memory of the clients, beside the usual etcd clients: LANGUAGES='java go' COUNT=3000 ROUNDS=3
	@COUNT='$(COUNT)' ROUNDS='$(ROUNDS)' python3 bench/clients.py $(LANGUAGES)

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

bench-shadow: cache $(bench-jar) ## measure a shadow of ETCD=path, its switch and the way back: RATE=1000 SECONDS_PER=8 ROUNDS=3 COUNT=20000,200000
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

bench-engines: build $(bench-jar) ## compare storage engines with RocksDB, LMDB and others: COUNT=1000000 ROUNDS=3 TARGETS=lsm,rocksdb CACHE=512
	@bench/engines.sh $(if $(COUNT),COUNT=$(COUNT)) $(if $(ROUNDS),ROUNDS=$(ROUNDS)) $(if $(TARGETS),TARGETS=$(TARGETS)) \
	  $(if $(CACHE),CACHE=$(CACHE)) $(if $(WORKLOADS),WORKLOADS=$(WORKLOADS))

bench-memtables: build $(bench-jar) ## measure memtables alone
	@$(java) -XX:+UseParallelGC -Xms2g -Xmx2g -XX:+UseTransparentHugePages $(bench) \
	  io.concordkv.bench.engines.MemtableBench

bench-queues: build $(bench-jar) ## measure embedded maps as queues, after many removals
	@$(java) -XX:+UseSerialGC $(bench) io.concordkv.bench.QueueBench

bench-log-size: build $(bench-jar) ## measure the log compression of the embedded store
	@$(java) $(bench) io.concordkv.bench.LogSize
