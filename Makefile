# The targets call cargo, which does the work and prints what it does. This file also works with the tools of macOS and
# BusyBox, so that it can say why a target doesn't run there.

.PHONY: help runner demo demo-local demo-kind kind-install unit test test-all lint e2e bench screenshots crds
.DEFAULT_GOAL := help

help:
	@awk -F ':.*## ' '/^[a-z0-9-]*:.*## / { printf "make %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# Fails with the command that helps if a target can't run on this computer. Otherwise, it prints where the target runs.
CHECK_COMPUTER = sh e2e/scripts/check-computer.sh

# The targets that need the local cluster check the computer before they compile.
LOCAL_TARGETS = test test-all e2e screenshots

# `cargo e2e` compiles itself in silence, so this step shows every 25th line of Cargo's output. If it fails, `cargo e2e`
# fails next, with the whole error.
runner:
	@for target in $(filter $(LOCAL_TARGETS),$(MAKECMDGOALS)); do $(CHECK_COMPUTER) $$target >/dev/null || exit; done
	@echo 'compiling `cargo e2e`, which runs all other steps (about a minute the first time)'
	@cargo build --package e2e --example e2e 2>&1 | \
		while IFS= read -r line; do count=$$((count + 1)); [ $$((count % 25)) != 0 ] || echo "$$line"; done

demo: ## start Kubernetes with the operator and a Kafka cluster, and write and read records
	@cluster=$$($(CHECK_COMPUTER) demo) && $(MAKE) --no-print-directory demo-$$cluster

demo-local: runner
	cargo e2e demo

demo-kind:
	sh e2e/scripts/demo-on-kind.sh

kind-install: ## build the operator's image, and install the operator in a kind cluster of its own
	@$(CHECK_COMPUTER) kind-install >/dev/null
	sh e2e/scripts/demo-on-kind.sh --install-only

UNIT = cargo test --profile dev --lib$(if $(CRATE), --package productionkafka-$(CRATE))

# The tests in `src/tests` take eight times as long without optimisation, so they only run if TEST names them. Other
# crates have a module `tests`, too. Cargo prints the name of each program before its list.
OUTSIDE_OF_SIMULATION = --exact $$($(UNIT) -- --list 2>&1 | \
	awk '/Running/ { is_top = /productionkafka-[0-9a-f]*[)]/ } sub(/: test$$/, "") && !(is_top && /^tests::/)')

unit: ## run the unit tests beside the code, unoptimised; of one crate: CRATE=decisions; any by name: TEST=tests::docs
	@$(UNIT) --no-run
	@$(UNIT) -- $(or $(TEST),$(if $(CRATE),,$(OUTSIDE_OF_SIMULATION)))

test: runner ## run all checks (format, lints, unit tests, charts), and a short tour on real Kafka
	cargo e2e test tour --quick --check

# Most suites wait more than they compute.
LANES = 2

test-all: runner ## run deeper checks and every test of all end-to-end suites, LANES at a time; skips what has a current result
	cargo e2e test --check --resume --side-by-side $(LANES)

lint: ## check the format, the lints, and the terms in documentation and messages
	cargo fmt --all --check && cargo clippy --workspace --all-targets -- --deny warnings && cargo e2e check --part prose

e2e: runner ## run the end-to-end suites on a new local cluster; only one of them: make e2e SUITE=smoke
	cargo e2e test $(SUITE)

bench: ## run the benchmarks and print each result as "name value unit"; only one group: make bench SUITE=smoke
	cargo e2e bench $(SUITE)

screenshots: runner ## renew the screenshot in docs/images, from a local cluster with records and traffic
	cargo e2e screenshots

crds: ## generate crds/, its copy in the chart, docs/reference/, docs/reasons.md and docs/commands.md from the Rust types
	cargo run --quiet --bin productionkafka -- crd --dir crds && cargo run --quiet --bin productionkafka -- crd --reference-dir docs/reference
	cargo run --quiet --bin productionkafka -- crd --dir charts/productionkafka-crds/files
	cargo run --quiet --bin productionkafka -- crd --reasons docs/reasons.md
	cargo run --quiet --bin productionkafka -- reference > docs/commands.md
