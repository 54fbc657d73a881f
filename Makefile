# Run `make help` for the targets. They work from a fresh checkout on Debian 12 or 13.

SHELL := /bin/bash
.DEFAULT_GOAL := help
# One compiler for each core, and at most one for each 2.5 GB of memory.
JOBS ?= $(shell awk -v n=$$(nproc) '/^MemTotal/ {m = int($$2 / 2500000); print (m < 1 ? 1 : m < n ? m : n)}' /proc/meminfo)
SEEDS ?= 200
export NINJA_STATUS ?= [%f of %t steps, %e s] $()
folders := core messages storage actors runtime client tests bench examples
sources = $(shell find $(folders) -name '*.[ch]pp')

### Getting started

.PHONY: run
run: build ## Run three local nodes with all protocols and the console until Ctrl-C [DETACH=1 for background]
	@COVEY_CERTS= scripts/cluster.sh $(if $(DETACH),start,foreground) run
	@$(if $(DETACH),echo "Stop the nodes with: make run-stop")

.PHONY: run-stop
run-stop: ## Stop the nodes started by make run DETACH=1
	@scripts/cluster.sh stop run

.PHONY: demo
demo: build ## Show a three-node cluster surviving the loss of a node
	@scripts/demo.sh

.PHONY: build
build: configure ## Build the server (coveyd) and the CLI (covey) in build/release
	@test -x build/release/coveyd || echo "Compiling covey with $(JOBS) jobs. The first build takes about 23 CPU minutes, and one step can take minutes."
	@cmake --build --preset release -j $(JOBS) --target coveyd covey

.PHONY: configure
configure: setup
	@cmake --preset release

.PHONY: everything
everything: setup-all configure
	@cmake --build --preset release -j $(JOBS)

# $(call run_tests,PRESET,LABEL,JOB_SLOTS[,REPORT_SUFFIX]). tests/schedule.cmake explains labels and job slots.
# With MAKEFLAGS set, the ctest of Debian 13 joins make's job server and runs one test at a time.
run_tests = MAKEFLAGS= ctest --test-dir build/$(1) --label-regex '^$(2)$$' --parallel $(3) --output-on-failure \
  --no-tests=error --output-junit "$(CURDIR)/build/$(1)-$(2)$(4).xml"

# The unit tests compile while the process tests run. Both kinds of tests always run.
.PHONY: test
test: build ## Run the quick tests: unit tests, every port and policy, a failover and a restore
	@$(MAKE) --no-print-directory -j2 test-quick-processes quick-units-in-background; code=$$?; \
	  $(MAKE) --no-print-directory test-quick-units && exit $$code

.PHONY: test-quick-processes
test-quick-processes:
	@COVEY_REQUIRE_ALL_TESTS=1 $(call run_tests,release,quick,4) --label-exclude '^unit$$'

# If this build fails, test-quick-units repeats it and shows the errors.
.PHONY: quick-units-in-background
quick-units-in-background:
	@echo "Compiling the unit tests at low priority; build/unit-tests.log shows the progress."
	@-nice -n 19 $(MAKE) quick-units >build/unit-tests.log 2>&1

.PHONY: quick-units
quick-units:
	@cmake --build --preset release -j $(JOBS) --target covey_quick_unit_tests

.PHONY: test-quick-units
test-quick-units: quick-units
	@$(call run_tests,release,quick,4,-unit) --label-regex '^unit$$' --progress

.PHONY: test-all
test-all: ## Run test-gate and test-full, as CI does (needs root)
	@$(MAKE) --no-print-directory -j1 test-gate test-full

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^### / {printf "%s%s:\n", (headings++ ? "\n" : ""), substr($$0, 5)} \
	  /^[a-z0-9-]+:.*## / {printf "  make %-23s %s\n", $$1, $$2}' Makefile

### Other local clusters

.PHONY: redis
redis: build ## Run three local nodes for Redis applications until Ctrl-C [DETACH=1 for background]
	@COVEY_CERTS= scripts/cluster.sh $(if $(DETACH),start,foreground) redis
	@$(if $(DETACH),echo "Stop the nodes with: make redis-stop")

.PHONY: redis-stop
redis-stop: ## Stop the nodes started by make redis DETACH=1
	@scripts/cluster.sh stop redis

.PHONY: memcached
memcached: build ## Run three local nodes for Memcached applications until Ctrl-C [DETACH=1 for background]
	@COVEY_CERTS= scripts/cluster.sh $(if $(DETACH),start,foreground) memcached
	@$(if $(DETACH),echo "Stop the nodes with: make memcached-stop")

.PHONY: memcached-stop
memcached-stop: ## Stop the nodes started by make memcached DETACH=1
	@scripts/cluster.sh stop memcached

.PHONY: dynamodb
dynamodb: build ## Run three local nodes for DynamoDB applications until Ctrl-C [DETACH=1 for background]
	@COVEY_CERTS= scripts/cluster.sh $(if $(DETACH),start,foreground) dynamodb
	@$(if $(DETACH),echo "Stop the nodes with: make dynamodb-stop")

.PHONY: dynamodb-stop
dynamodb-stop: ## Stop the nodes started by make dynamodb DETACH=1
	@scripts/cluster.sh stop dynamodb

.PHONY: cluster
cluster: build ## Run three local nodes until Ctrl-C [DETACH=1 for background, CERTS=data/certs for TLS]
	@COVEY_CERTS=$(CERTS) scripts/cluster.sh $(if $(DETACH),start,foreground)
	@$(if $(DETACH),echo "Stop the nodes with: make cluster-stop")

.PHONY: cluster-stop
cluster-stop: ## Stop the nodes started by make cluster DETACH=1
	@scripts/cluster.sh stop

.PHONY: certs
certs: build ## Create a CA and TLS certificates for make cluster [CERTS=data/certs CLIENTS=alice]
	@build/release/covey certs $(or $(CERTS),data/certs) $(addprefix --client=,$(or $(CLIENTS),client)) \
	  $(or $(NODES),n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103)

### Development

.PHONY: format
format: ## Format the C++ sources
	@clang-format -i $(sources)

.PHONY: lint
lint: setup-all ## Check C++ formatting, shell scripts and Python code
	@clang-format --dry-run -Werror $(sources)
	@shellcheck .ci/run $$(git ls-files '*.sh')
	@flake8 $$(git ls-files '*.py')
	@mypy tests/harness tests/process
	@for folder in tests/apps tests/containers tests/chaos tests/histories tests/soak tests/storage/faults tests/simulation tests/tidy bench; do \
	  MYPYPATH=$$folder mypy $$folder/*.py || exit 1; done
	@MYPYPATH=scripts mypy --disallow-untyped-defs scripts/*.py tests/*.py

.PHONY: tidy
tidy: setup-all configure ## Run clang-tidy on new and changed files [ALL=1 for every file, PATHS="core client"]
	@cmake --build --preset release --target covey_generated
	@tests/tidy/clang_tidy.py build/release $(PATHS) --jobs $(JOBS) $(if $(ALL),--all)

### Test tiers after make test (docs/internals/developing.md)

.PHONY: test-gate
test-gate: setup-all test ## Run make test, and process tests of every component
	@cmake --build --preset release -j $(JOBS) --target covey_gate_programs
	@$(call run_tests,release,gate,7)

.PHONY: test-full
test-full: ## Run test-artifacts, test-sanitized, test-guarantees and test-rollback (needs root)
	@$(MAKE) --no-print-directory -j1 test-artifacts test-sanitized test-guarantees test-rollback

.PHONY: test-long
test-long: ## Run the tests that take hours: from test-slow to test-sweeps below (needs root)
	@$(MAKE) --no-print-directory -j1 test-slow test-planted-bugs test-soak test-kubernetes test-threads \
	  test-fuzzers test-sweeps LONG=1

### Parts of test-full

# CI starts this build early, and the lock makes `make test-sanitized` wait for it.
.PHONY: sanitized
sanitized: ## Build the programs and the unit tests with ASan and UBSan in build/asan
	@mkdir -p build/asan && flock build/asan sh -c 'cmake --preset asan && \
	  cmake --build --preset asan -j $(JOBS) --target coveyd covey covey_simulate covey_unit_tests'

.PHONY: test-sanitized
test-sanitized: setup-all sanitized ## Run all unit tests, and samples of the port tests and the simulation, under ASan and UBSan
	@$(call run_tests,asan,full,7)

.PHONY: test-guarantees
test-guarantees: setup-all configure ## Test the documented guarantees that test-gate does not cover (needs root)
	@cmake --build --preset release -j $(JOBS) --target covey_gate_programs covey_simulate
	@$(call run_tests,release,full,5) --label-exclude '^last_release$$'

.PHONY: test-rollback
test-rollback: setup-all build ## Upgrade from the last release, roll back, and do a year's chores (needs root)
	@$(call run_tests,release,last_release,4)

### Parts of test-long

.PHONY: test-slow
test-slow: setup-all configure ## Run the long fault scenarios and seed sweeps, and check the budgets of counts
	@cmake --build --preset release -j $(JOBS) --target covey_slow_programs
	@$(call run_tests,release,long,7)

.PHONY: test-planted-bugs
test-planted-bugs: setup-all configure ## Check that the simulation finds each planted bug
	@cmake --build --preset release -j $(JOBS) --target covey_simulate
	@tests/simulation/planted_bugs.py build/release/tests/covey_simulate --jobs $(JOBS)

.PHONY: test-soak
test-soak: ## Run make soak with each fault and chore once
	$(MAKE) soak SECONDS=0 SEED=1

.PHONY: test-threads
test-threads: setup-all build ## Run nodes with several workers under ThreadSanitizer
	@JOBS=$(JOBS) scripts/build-caf-tsan.sh
	@cmake --preset tsan
	@cmake --build --preset tsan -j $(JOBS)
	@COVEY_BIN=build/release COVEY_TSAN_NODE=build/tsan/coveyd python3 -B -m tests.process.runtime.thread_sanitizer

.PHONY: test-fuzzers
test-fuzzers: setup-all ## Run each fuzzer for 30 seconds
	@cmake --preset fuzz
	@cmake --build --preset fuzz -j $(JOBS)
	@ctest --preset fuzz --parallel $(JOBS)

.PHONY: test-sweeps
test-sweeps: everything sanitized ## Run thousands of seeds, the fault injection below, and the long variants of tests (needs root)
	build/release/tests/covey_simulate --seeds 1000
	build/release/tests/covey_simulate --rounds --seeds 250
	build/release/tests/covey_simulate --linearizable --seeds 500
	build/release/tests/covey_simulate --mergeable --seeds 300
	build/release/tests/covey_simulate --mixed --seeds 300 --coverage 95
	build/release/tests/covey_simulate --mechanisms --seeds 200 --coverage 95
	COVEY_BIN=build/release COVEY_LONG_TESTS=1 python3 -B -m tests.process.releases.package_test
	COVEY_BIN=build/release COVEY_LONG_TESTS=1 python3 -B -m tests.process.runtime.memory_limit_test
	COVEY_BIN=build/release python3 -B -m tests.process.runtime.tls_soak
	build/asan/tests/covey_simulate --seeds 20
	build/asan/tests/covey_simulate --linearizable --seeds 5
	build/asan/tests/covey_simulate --mergeable --seeds 3
	$(MAKE) -j1 histories chaos chaos-datacentres

### Other systems and applications

.PHONY: test-debian13
test-debian13: ## Run the demo and the tests on the last commit in a Debian 13 chroot (needs root)
	@scripts/in-debian.sh trixie 'make demo JOBS=$(JOBS) && make test-gate test-sanitized test-guarantees test-rollback test-slow JOBS=$(JOBS)'

.PHONY: test-apps
test-apps: build ## Test 17 Redis libraries, and four job queues during a failover [ONLY=sidekiq]
	@scripts/setup-debian.sh apps
	@COVEY_BIN=build/release COVEY_ALL_APPS=1 python3 -B -m tests.process.redis.redis_apps_test -v $(if $(ONLY),-k $(ONLY))
	@$(if $(ONLY),true,COVEY_BIN=build/release COVEY_ALL_APPS=1 python3 -B -m tests.process.redis.redis_failover_test -v)

.PHONY: test-dynamodb-apps
test-dynamodb-apps: build ## Test four DynamoDB libraries and OpenTofu's state locking (needs micromamba) [ONLY=pynamodb]
	@scripts/setup-debian.sh apps
	@test -x build/dynamodb-tools/bin/tofu || micromamba create --quiet --yes --prefix "$(CURDIR)/build/dynamodb-tools" \
	  --override-channels --channel conda-forge opentofu=1.11 pynamodb=6.0
	@COVEY_BIN=build/release python3 -B -m tests.process.dynamodb.dynamodb_apps -v $(if $(ONLY),-k $(ONLY))

### Fault injection

.PHONY: histories
histories: setup-all build ## Check Redis and Memcached commands for anomalies under faults [SECONDS=60 per fault]
	@COVEY_BIN=build/release tests/histories/histories.py --seconds $(or $(SECONDS),60) --out build/histories
	@COVEY_BIN=build/release tests/histories/cache_histories.py --seconds $(or $(SECONDS),60)

.PHONY: simulate
simulate: setup-all ## Simulate a cluster under faults [SEEDS=1000 VIRTUAL=30, or SEED=42 to trace one run]
	@cmake --preset simulation && cmake --build --preset simulation -j $(JOBS)
	@build/simulation/tests/covey_simulate $(if $(VIRTUAL),--virtual-seconds $(VIRTUAL)) \
	  $(if $(SEED),--seed $(SEED) --trace,--seeds $(SEEDS))

.PHONY: chaos
chaos: everything ## Inject faults into five nodes under load for ten minutes [SEED=42 SECONDS=600]
	@COVEY_BIN=build/release tests/chaos/chaos.py --seconds $(or $(SECONDS),600) $(if $(SEED),--seed $(SEED))

.PHONY: chaos-short
chaos-short: everything ## Inject each kind of fault once into five nodes under load [SEED=42]
	@COVEY_BIN=build/release tests/chaos/chaos.py --short $(if $(SEED),--seed $(SEED))

.PHONY: chaos-datacentres
chaos-datacentres: everything ## Inject faults into three data centres with WAN latency (needs root) [SEED=42 SVG=FILE]
	@COVEY_BIN=build/release tests/chaos/datacentres.py $(if $(SEED),--seed $(SEED)) $(if $(SVG),--svg $(SVG))

.PHONY: chaos-datacentres-short
chaos-datacentres-short: everything ## Run a one-minute version with two nodes per data centre (needs root) [SEED=42]
	@COVEY_BIN=build/release tests/chaos/datacentres.py --short $(if $(SEED),--seed $(SEED))

.PHONY: soak
soak: build ## Run applications through a bad year: an upgrade, an hour of faults and chores, and a failover [SEED=42 SECONDS=3600]
	@scripts/setup-debian.sh ci
	@cmake --build --preset release -j $(JOBS) --target covey_hindrance
	@COVEY_BIN=build/release /usr/bin/python3 -B tests/soak/soak.py \
	  $(if $(SECONDS),--seconds $(SECONDS)) $(if $(SEED),--seed $(SEED))

### Benchmarks

.PHONY: bench
bench: setup-all configure ## Benchmark a new three-node cluster (see bench/README.md)
	@cmake --build --preset release -j $(JOBS) --target coveyd covey covey_bench
	@bench/cluster.py

.PHONY: performance
performance: setup-all configure ## Measure and write the figures of docs/reference/performance.md (needs micromamba) [SMOKE=1 only checks]
	@scripts/setup-debian.sh peers
	@test -x build/dynalite/node_modules/.bin/dynalite || \
	  npm install --prefix build/dynalite --no-audit --no-fund --ignore-scripts dynalite@4.0.0
	@test -x build/redis-servers/valkey/bin/valkey-benchmark || $(MAKE) --no-print-directory redis-servers
	@cmake --build --preset release -j $(JOBS) --target coveyd covey covey_bench covey_peer_load covey_counts_shim
	@bench/performance.py $(if $(SMOKE),--smoke)

.PHONY: hundred-nodes
hundred-nodes: build ## Run 100 local nodes: load, kill a rack, add ten, verify every key [NODES=100]
	@bench/hundred_nodes.py --nodes $(or $(NODES),100)

.PHONY: thousand-members
thousand-members: setup-all configure ## Simulate links, gossip and epochs of a large cluster [MEMBERS=1000 SEED=1]
	@cmake --build --preset release -j $(JOBS) --target covey_members_sim
	@build/release/covey_members_sim --members $(or $(MEMBERS),1000) --seeds $(or $(SEED),1)

### Packages and containers

.PHONY: package
package: setup ## Build Debian packages of the last commit in build/packages
	@scripts/build-packages.sh $(JOBS)

.PHONY: package-test
package-test: ## Install, upgrade and remove the packages in a clean Debian system (needs root)
	@tests/package/install_test.sh

.PHONY: tarball
tarball: setup-artifacts $(if $(PROGRAMS),,build) ## Build a relocatable tarball in build/artifacts [PROGRAMS=DIR, if already built]
	@scripts/build_artifacts.py tarball $(or $(PROGRAMS),build/release) build/artifacts

.PHONY: image
image: setup-artifacts $(if $(PROGRAMS),,build) ## Build a container image in build/artifacts, without a daemon [PROGRAMS=DIR]
	@scripts/build_artifacts.py image $(or $(PROGRAMS),build/release) build/artifacts

# $(call container_tests,NAME...). Debian's Python has the yaml and redis modules. Code 77 is a skip.
container_tests = scripts/setup-debian.sh containers && for name in $(1); do \
  COVEY_LONG_TESTS=$(LONG) /usr/bin/python3 -B tests/containers/$${name}_test.py -v || [ $$? = 77 ] || exit 1; done

.PHONY: test-containers
test-containers: test-artifacts test-kubernetes ## Run test-artifacts and test-kubernetes (needs root) [LONG=1]

.PHONY: test-artifacts
test-artifacts: tarball image ## Test the tarball, the image and the Compose file (needs root)
	@$(call container_tests,tarball image)

.PHONY: test-kubernetes
test-kubernetes: image ## Test the Helm chart and the Kubernetes manifests (needs root) [LONG=1]
	@$(call container_tests,helm helm_nodes kubernetes)

.PHONY: manifests
manifests: ## Generate configs/kubernetes from the Helm chart (needs make container-tools)
	@scripts/generate-manifests.sh

### Dependencies

.PHONY: setup
setup: ## Install the Debian packages needed to build coveyd and covey
	@scripts/setup-debian.sh

.PHONY: setup-all
setup-all: ## Also install the packages needed for tests, benchmarks and linters
	@scripts/setup-debian.sh all

.PHONY: setup-artifacts
setup-artifacts: setup
	@scripts/setup-debian.sh artifacts

.PHONY: container-tools
container-tools: ## Install the validators for make test-containers in build/tools (needs micromamba)
	@micromamba create --quiet --yes --prefix "$(CURDIR)/build/tools" --override-channels --channel conda-forge \
	  docker-compose=5.5 etcd=3.4 kubernetes-client=1.34 kubernetes-server=1.34 kubernetes-helm=4.2

.PHONY: redis-servers
redis-servers: ## Install Redis 8 and Valkey 9 for the import tests in build/redis-servers (needs micromamba)
	@for server in redis-server=8.8 valkey-server=9.1; do \
	  micromamba create --quiet --yes --prefix "$(CURDIR)/build/redis-servers/$${server%%-*}" \
	    --override-channels --channel conda-forge $$server || exit 1; done

.PHONY: redis-py
redis-py: ## Install a current redis-py for the library tests in build/redis-py (needs micromamba)
	@micromamba create --quiet --yes --prefix "$(CURDIR)/build/redis-py" --override-channels --channel conda-forge redis-py=7.4

.PHONY: backup-tools
backup-tools: ## Install MinIO and OpenTofu for the backup tests in build/backup-tools (needs micromamba)
	@micromamba create --quiet --yes --prefix "$(CURDIR)/build/backup-tools" --override-channels --channel conda-forge \
	  minio-server=2025.01 opentofu=1.11 terraform-provider-aws=6.46
