##@ Further tests

test-all: ## install missing tools, and run all linters and tests in full: each stage of .ci/stages; it takes hours
	@AMOUNT='$(if $(filter command,$(origin AMOUNT)),$(AMOUNT),full)' .ci/run all

build-release: ## build the older commit FROM for test-upgrade
	@testing/build-release.sh '$(FROM)'

test-upgrade: $(compiled) ## build the older commit FROM, by default the last release, and upgrade, roll back and finalize its cluster under writes
	@old=$$(testing/build-release.sh '$(FROM)') && $(call long-tests,upgrade,RollingUpgradeIT) -Dconcord.old="$$old"

test-maven: ## run the tests of `make test test-integration` with plain `mvn verify`
	@rm -f $(compiled) && JAVA_HOME=$$(bin/find-jdk) $(MVN) -B -ntp verify

test-unit: $(compiled) ## run the tests of test and test-integration, except the IT classes
	@$(call quick-tests,*Test$(comma)*Property)

test-e2e: $(compiled) ## run etcdctl, jetcd and the launchers against a real cluster
	@$(call quick-tests,EtcdctlIT$(comma)JetcdIT$(comma)LauncherIT)

test-go: build ## lint and test the Go client with this build, and with ETCD=path or the etcd in the PATH
	@clients/go/check.sh '$(ETCD)'

test-java: install build ## try the Java client with the libraries of Spring Boot, the example plugin, and an OIDC login
	@packaging/java/check.sh

test-contract: build ## run the contract of all clients with the Java client; the targets of the other clients include it
	@clients/contract/java.sh '$(ETCD)'

test-proxies: build ## run the tests of proxies, and the contract with the Java client through nginx and HAProxy; CONCORD_TEST_PROXY=nginx does so in the targets of other clients
	@clients/contract/java.sh --proxies

test-kafka: $(compiled) ## kill members and sinks, and compare a real Kafka broker with a scan; resync with each codec
	@$(maven) -q -f plugins/kafka/broker.xml dependency:copy-dependencies
	@$(call long-tests,long,SinkFailoverIT) -Dkafka.jars="$$PWD/plugins/kafka/target/dependency"

etcd37 := $(CURDIR)/testing/etcd/target/etcd
etcd: ## build etcd 3.7 with etcdctl and etcdutl in testing/etcd/target; it needs Go
	@cd testing/etcd && export GOGC=400 && go build -o target/etcd go.etcd.io/etcd/server/v3 && \
	  go build -o target/etcdctl go.etcd.io/etcd/etcdctl/v3 && go build -o target/etcdutl go.etcd.io/etcd/etcdutl/v3

test-etcd: $(compiled) $(if $(ETCDS),,etcd) ## follow real clusters of etcd 3.7 with a shadow, switch and return; others: ETCDS=a/etcd,b/etcd
	@$(call long-tests,protocol,EtcdShadow*IT) -Detcd.programs='$(or $(ETCDS),$(etcd37))'

test-protocol: $(compiled) ## run h2spec and the interop cases of gRPC, with and without TLS; it needs Go
	@cd testing/protocol && nice go build -o target/ tool
	@$(call long-tests,protocol,ConformanceIT) -Dprotocol.programs="$$PWD/testing/protocol/target"

conformance: build ## run the storage tests of Kubernetes and etcd's robustness validators, also with ETCD=path; it needs Linux and Go
	@testing/conformance/check.sh '$(ETCD)'

test-console: build ## check types and lint of the web console, and test it in Chromium
	@features/console/check.sh

test-docs: docs ## test the website of the manual in Chromium
	@packaging/site/check.sh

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
