# The commands of the README; each works from a fresh checkout of Debian 12 or 13.

SHELL := /bin/bash
.DEFAULT_GOAL := help
JOBS ?= $(shell nproc)
SEEDS ?= 200
folders := core messages storage actors runtime client tests bench examples
sources = $(shell find $(folders) -name '*.[ch]pp')

.PHONY: help
help: ## Prints this
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / {printf "make %-13s %s\n", $$1, $$2}' Makefile

.PHONY: demo
demo: build ## Shows a three-node cluster losing a node, and what it does about it
	@scripts/demo.sh

.PHONY: test
test: everything ## Builds everything and runs all tests
	@# CAF 0.17 may hang while it shuts down detached actors: one more try then.
	@ctest --preset release --repeat after-timeout:3

.PHONY: test-debian13
test-debian13: ## Runs make demo and make test on the last commit in a Debian 13 chroot; as root
	@scripts/in-debian.sh trixie 'make demo JOBS=$(JOBS) && make test JOBS=$(JOBS)'

.PHONY: test-upgrades
test-upgrades: setup-all build ## Upgrades a cluster from every release, not only the newest
	@COVEY_RELEASES=all tests/process/releases.py
	@COVEY_RELEASES=all COVEY_BIN=build/release python3 -B tests/process/upgrade_test.py

.PHONY: histories
histories: setup-all build ## Checks Redis commands for linearizability under faults: SECONDS=60 for each fault
	@COVEY_BIN=build/release tests/histories/histories.py --seconds $(or $(SECONDS),60) --out build/histories

.PHONY: build
build: configure ## Builds build/release/coveyd and build/release/covey
	@cmake --build --preset release -j $(JOBS) --target coveyd covey

.PHONY: configure
configure: setup
	@cmake --preset release

.PHONY: everything
everything: setup-all configure
	@cmake --build --preset release -j $(JOBS)

.PHONY: setup
setup: ## Installs the Debian packages that coveyd and covey are built with
	@scripts/setup-debian.sh

.PHONY: setup-all
setup-all: ## Installs those for tests, benchmarks and checks, too
	@scripts/setup-debian.sh all

.PHONY: cluster
cluster: build ## Runs three nodes until Ctrl-C; DETACH=1 leaves them running, CERTS=data/certs: TLS
	@COVEY_CERTS=$(CERTS) scripts/cluster.sh $(if $(DETACH),start,foreground)
	@$(if $(DETACH),echo "stop them with make cluster-stop")

.PHONY: cluster-stop
cluster-stop: ## Stops the nodes of make cluster DETACH=1
	@scripts/cluster.sh stop

.PHONY: package
package: setup ## Builds Debian packages of the last commit in build/packages
	@scripts/build-packages.sh $(JOBS)

.PHONY: package-test
package-test: ## Installs, upgrades and removes them in a clean Debian; as root
	@tests/package/install_test.sh

.PHONY: certs
certs: setup ## Makes a CA and certificates for TLS: CERTS=data/certs NODES="n1 n2 n3"
	@scripts/make-certs.sh $(or $(CERTS),data/certs) $(NODES)

.PHONY: simulate
simulate: setup-all ## Simulates a cluster under faults: SEEDS=1000 VIRTUAL=30, or SEED=42 alone with a trace
	@cmake --preset simulation && cmake --build --preset simulation -j $(JOBS)
	@build/simulation/tests/covey_simulate $(if $(VIRTUAL),--virtual-seconds $(VIRTUAL)) \
	  $(if $(SEED),--seed $(SEED) --trace,--seeds $(SEEDS))

.PHONY: chaos
chaos: everything ## Ten minutes of faults for five real nodes under load: SEED=42 SECONDS=600
	@COVEY_BIN=build/release tests/chaos/chaos.py --seconds $(or $(SECONDS),600) $(if $(SEED),--seed $(SEED))

.PHONY: chaos-short
chaos-short: everything ## Each kind of fault once for five real nodes under load: SEED=42
	@COVEY_BIN=build/release tests/chaos/chaos.py --short $(if $(SEED),--seed $(SEED))

.PHONY: chaos-datacentres
chaos-datacentres: everything ## Three data centres, far apart, and one after the other in trouble: SEED=42 SVG=FILE; as root
	@COVEY_BIN=build/release tests/chaos/datacentres.py $(if $(SEED),--seed $(SEED)) $(if $(SVG),--svg $(SVG))

.PHONY: chaos-datacentres-short
chaos-datacentres-short: everything ## The same in a minute, with two nodes in each: SEED=42; as root
	@COVEY_BIN=build/release tests/chaos/datacentres.py --short $(if $(SEED),--seed $(SEED))

.PHONY: bench
bench: setup-all configure ## Measures a fresh three-node cluster (bench/README.md)
	@cmake --build --preset release -j $(JOBS) --target coveyd covey covey_bench
	@bench/cluster.py

.PHONY: format
format: ## Formats all sources
	@clang-format -i $(sources)

.PHONY: lint
lint: setup-all ## Fails if a source is not formatted, or a script has faults
	@clang-format --dry-run -Werror $(sources)
	@shellcheck .ci/run $$(git ls-files '*.sh')
	@flake8 $$(git ls-files '*.py')
	@for folder in tests/process tests/chaos tests/histories tests/storage/faults tests/tidy bench; do \
	  MYPYPATH=tests/process:tests/chaos mypy $$folder/*.py || exit 1; done
	@mypy scripts/*.py

.PHONY: tidy
tidy: setup-all configure ## Runs clang-tidy on all sources; SINCE="3 hours ago": where something came since
	@cmake --build --preset release --target covey_generated
	@tests/tidy/clang_tidy.sh build/release $(JOBS) $(if $(SINCE),"$(SINCE)")
