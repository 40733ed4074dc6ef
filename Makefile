# The daily targets, which `make help` lists. The folder `make` has a file for each other subject.
# All targets use Maven with the JDK that bin/find-jdk finds.
.DEFAULT_GOAL := help
SHELL := /bin/sh
.DELETE_ON_ERROR:

SEEDS ?= 1-100
NODES ?= 0
SECONDS ?= 30
RUNS ?= 10
MVN ?= mvn
MB ?= 1024
AMOUNT ?= full
$(if $(filter small sample full,$(AMOUNT)),,$(error AMOUNT must be small, sample or full))
# The commit of the last release. testing/kubernetes reads this line, too.
FROM ?= 6909269c
ROTATION ?= $(shell tr -cd 0-9 <.ci/rotation)
RESULTS ?= $@
jar := cli/target/concord.jar
sim-jar := testing/sim/target/concord-sim.jar
bench-jar := bench/target/concord-bench.jar
sources-of = $(shell find $(1) \( -name target -o -name node_modules -o -path '*/src/test' \) -prune -o -type f ! -name '*.md' -print)
sources := pom.xml $(call sources-of,proto lib core features server plugins clients/java member cli)

# With the default sizes, the JVM collects the whole heap again and again while the compiler and the linters load.
maven-memory = -XX:+UseSerialGC -Xms768m -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m
# Maven's own libraries would cause warnings about Unsafe.
maven-options = $(maven-memory) --sun-misc-unsafe-memory-access=allow
commit = $$(git describe --always --dirty --abbrev=12 --exclude='*' 2>/dev/null || echo unknown)
# Maven with a suitable JDK, or one clear message if there is none.
maven = JAVA_HOME=$$(bin/find-jdk) && MAVEN_OPTS="$${MAVEN_OPTS-$(maven-options)}" && export JAVA_HOME MAVEN_OPTS && \
  $(MVN) -B -ntp -Dbuild.commit=$(commit)
# Packages with the options $(1), and prints only warnings and errors.
package-with = $(maven) -q -T 2 $(1) package
# Packages the modules $(1) without tests.
package = $(call package-with,-Dmaven.test.skip=true -pl $(1) -am)
# Class paths include all jars of these folders, so they must not keep other versions of modules or libraries.
# pom.xml sets the versions, and its copy tells whether they may have changed.
drop-stale-jars = cmp -s pom.xml cli/target/built-pom || \
  { rm -rf cli/target/lib plugins/target/shipped $(jar) && mkdir -p cli/target && cp pom.xml cli/target/built-pom; }
java = home=$$(bin/find-jdk) && "$$home/bin/java" --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
bench = -Dconcord.root=. -cp $(bench-jar)
sim = -cp $(sim-jar)
# Runs the tests with the tags $(1) of the classes $(2), or of all if that is empty. See testing/runner.
run-tests = modules=$$(testing/select.sh --folders '$(MODULE)') && $(java) -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
  -cp "testing/runner/target/classes:$$(cat testing/runner/target/test-classpath)" io.concordkv.runner.TestRun $$modules \
  '--tags=$(1)' '--classes=$(2)' '--xml=target/test-results/$(RESULTS).xml' "@$$PWD/testing/jvm.args" "-Dconcord.root=$$PWD"
comma := ,
hash := \#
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

subjects := $(addprefix make/,package.mk suites.mk lint.mk faults.mk bench.mk)
# Each target with a plain name.
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9-]*\):.*/\1/p' Makefile $(subjects))

##@ Build

# Prints the headings and the targets of the files $(2) whose description follows the mark $(1).
list-targets = awk -F ':.*$(1) ' '/^$(hash)$(hash)@ / {print substr($$0, 5)} /^[a-z0-9-]+:.* $(1) / {printf "  make %-19s %s\n", $$1, $$2}' $(2)

help: ## list the daily targets
	@$(call list-targets,$(hash)$(hash),Makefile)

help-all: ## list all targets: packages, clients, simulations, benchmarks
	@$(call list-targets,$(hash)$(hash)+,$(MAKEFILE_LIST))

build: $(jar) ## compile and package the programs without tests
	@bin/start-up-cache once

build-tools: $(sim-jar) $(bench-jar) ### compile the simulator and the load programs; their targets do so, too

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
cache: $(cache).jars ### renew the start-up cache of the JVM after edits

$(cache).jars: $(jar) $(cache) $(cache).key $(wildcard cli/target/lib/*.jar)
	@bin/start-up-cache

# A missing file renews the cache. The cache that the tests make has no key.
$(cache) $(cache).key:

docs: javadoc ## build the manual as a website with a search, in target/site; it needs Python and npm
	@rm -rf target/site
	@packaging/site/build.sh target/site target/javadoc
	@echo "open target/site/index.html"

format: ## format the code
	@$(maven) -q spotless:apply

clean: ## delete all build results
	rm -rf target */target */*/target

##@ Run

server: cache ## run the nodes of config.env in the foreground, or else a single node with data in ./data
	@nodes=$$(bin/concord cluster configured-endpoints) && \
	  if [ -n "$$nodes" ]; then exec bin/concord cluster run; else exec bin/concord server; fi

client: build ## open an interactive prompt to a running node
	@nodes=$$(bin/concord cluster configured-endpoints) && CLIENT_SERVERS=$${nodes:-$$CLIENT_SERVERS} bin/concord shell

cluster: cache ## start nodes in the background, three or as config.env says; DATACENTERS=3 or STANDBY=true for several sites
	@bin/concord cluster start $(if $(DATACENTERS),'--datacenters=$(DATACENTERS)') $(if $(STANDBY),'--standby=$(STANDBY)') \
	  $(if $(ROUND_TRIP),'--round-trip=$(ROUND_TRIP)')

demo: cache ## run a cluster with sample data and load, to show the web console
	@bin/concord demo

stop-cluster: ## stop the nodes of make cluster
	@if [ -r $(jar) ]; then bin/concord cluster stop; else echo "nothing was built, so nothing runs"; fi

stop: stop-cluster ### same as stop-cluster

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

build-tests: $(compiled) ### compile all modules with their tests; the targets below do so, too

test: $(compiled) ## run the quick tests of all Java modules; MODULE=storage or CLASS='Lsm*,WalIT' runs all but the long tests of these; OPTIONS=-Dx=y
	@$(call quick-tests,$(CLASS),$(if $(MODULE),,$(call only,!heavy,smoke)))

test-integration: $(compiled) ## run the slower Java tests: those with real processes and sockets, or with the tag heavy
	@$(call quick-tests,$(CLASS),$(call only,heavy,$(if $(MODULE),!long,!smoke)))

checkers := testing/lint/target/checkers
$(checkers): testing/lint/checkers.xml
	@$(maven) -q -f $< dependency:build-classpath -Dmdep.outputFile="$$PWD/$@" && touch $@

check: $(compiled) $(checkers) ## test and lint the changed modules, and test their dependents; BASE=main: all changes since that commit
	@changed=$$(testing/select.sh --changed '$(BASE)') || exit; [ -z "$$changed" ] || \
	  { $(MAKE) --no-print-directory test MODULE="$$changed" && \
	    dependents=$$(testing/select.sh --dependents "$$changed") && \
	    { [ -z "$$dependents" ] || $(MAKE) --no-print-directory check-dependents MODULE="$$dependents"; } && \
	    $(maven) -q -pl "$$changed" spotless:check && testing/lint/check.sh $$(echo "$$changed" | tr , ' '); }

# Leaves out most tests with real processes.
check-dependents:
	@$(call quick-tests,,$(call only,!long,smoke))

test-long: $(compiled) ## run the long tests: more seeds, crashes at every disk operation, data races, chaos; MODULE, CLASS, AMOUNT=sample
	@$(call long-tests,long | scaled,$(CLASS))

lint: $(compiled) $(checkers) ## check the code with Error Prone and NullAway, its format, and for unused dependencies
	@$(maven) -q -T 2 spotless:check
	@testing/lint/check.sh $$(testing/select.sh --folders)

include $(subjects)
