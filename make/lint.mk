##@ Lint other languages

lint-all: lint lint-cpp lint-go lint-python lint-typescript lint-chart lint-queries lint-ci ## run the linters and type checkers of all languages

lint-cpp: ## check the C++ client with clang-format and clang-tidy, and compile released programs with its headers
	@clients/cpp/check.sh --lint

lint-go: ## lint the Go client, compare its API with the released one, and check the format of the conformance tests
	@clients/go/check.sh --lint && testing/conformance/check.sh --lint

lint-python: ## lint the Python client, the contract and the website's generator, and check their types and the released API
	@clients/python/check.sh --lint && clients/contract/check.sh --lint && packaging/site/check.sh --lint

lint-typescript: $(compiled) ## lint the TypeScript client and the console, and check their types, the released API and the .proto files
	@clients/typescript/check.sh --lint && features/console/check.sh --lint

lint-ci: ## lint the GitHub workflows and the shell scripts; .ci/install provides actionlint and shellcheck
	@PATH="$$PWD/target/tools/bin:$$PATH" && actionlint .github/workflows/*.yml && \
	  shellcheck --severity=warning .ci/run .ci/install $$(find bin -maxdepth 1 -type f) $$(git ls-files '*.sh')

lint-queries: ## check types and lint of the scripts of bench-queries
	@bench/queries/run.sh lint

lint-chart: ## lint and render the Helm chart, and check the scripts of test-kubernetes
	@testing/kubernetes/run.sh lint

lint-deploy: ## lint the Dockerfile
	@command -v hadolint >/dev/null || { echo "lint-deploy: install hadolint, and add it to the PATH" >&2; exit 1; }
	@cd deploy && hadolint Dockerfile
