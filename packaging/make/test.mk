# Runs the tests. CONTRIBUTING.md says when to use which.

.PHONY: test test-all test-programs check unit-tests monitoring-test model asan tsan sim fuzz \
        fuzzers fuzz-corpora e2e packages-test helm-test soak bench instructions

# TIER selects the unit tests and the end-to-end tests: `short` is those of `make test`, `rest` is
# all others, and `all` is both. The steps run one after another, each on all processors.
TIER := all
$(if $(filter-out short rest all,$(TIER)),$(error TIER is short, rest or all, not '$(TIER)'))
SUITES_short := --test-suite-exclude=slow
SUITES_rest := --test-suite=slow
STEP := @.ci/step
PYTEST := /usr/bin/python3 -m pytest
test:
	$(STEP) $(MAKE) dev-deps
	$(STEP) $(MAKE) test-programs
	$(STEP) $(MAKE) check TIER=short ARGS=
	$(STEP) $(MAKE) e2e TIER=short
test-all:
	$(STEP) $(MAKE) test-all-deps
	$(STEP) $(MAKE) test-programs $(BENCH)
	$(STEP) $(MAKE) check ARGS=
	$(STEP) $(MAKE) monitoring-test
	$(STEP) $(MAKE) e2e
test-programs: $(UNIT_TESTS) all

# These steps run in parallel, because ThreadSanitizer and spin use only one processor each.
CHECKS := asan tsan model lint site fuzz-corpora
ANALYSES := $(CHECKS:%=step-%)
analysis: $(ANALYSES)
$(ANALYSES): step-%: analysis-programs $(TOOLS)
	$(STEP) $(MAKE) $*
analysis-programs: asan-programs tsan-programs
asan-programs:
	@$(MAKE) FLAVOUR=asan build/asan/unit_tests fuzzers
tsan-programs:
	@$(MAKE) FLAVOUR=tsan build/tsan/unit_tests
.PHONY: analysis $(ANALYSES) analysis-programs asan-programs tsan-programs

# The style rules (tests/tidy/tidy_test.cpp) are ordinary unit tests.
check: unit-tests

# ThreadSanitizer needs a fixed memory layout on kernels that randomise too many address bits.
RUN_BY := $(if $(filter tsan,$(FLAVOUR)),$(shell setarch -R true 2>/dev/null && echo setarch -R)) \
          $(if $(SYSROOT),qemu-aarch64-static -L $(SYSROOT))
# The tests run in parallel shards. With ARGS, they run in one process that prints as it goes.
# ThreadSanitizer also gets one process.
unit-tests: $(UNIT_TESTS) $(TOOLS)
	$(call say,RUN,$<)
	$(Q)$(WITH_TOOLS) ASAN_OPTIONS=detect_stack_use_after_return=1 UBSAN_OPTIONS=print_stacktrace=1 \
	  TSAN_OPTIONS=halt_on_error=1:suppressions=tests/tsan.txt \
	  $(if $(ARGS)$(filter tsan,$(FLAVOUR)),,tests/run_shards $(P)/shards) $(RUN_BY) $< \
	  $(SUITES_$(TIER)) $(ARGS)

asan tsan:
	@$(MAKE) FLAVOUR=$@ unit-tests

# Checks the Prometheus scrape job and the alert rules, and runs the test case of each alert.
PROMTOOL := build/tools/bin/promtool
monitoring-test: $(TOOLS)-all
	$(call say,RUN,promtool)
	$(Q){ $(PROMTOOL) check config --syntax-only etc/prometheus/tandemq.scrape.yml && \
	  $(PROMTOOL) check rules --lint=all --lint-fatal etc/prometheus/tandemq.rules.yml && \
	  diff -u etc/prometheus/tandemq.rules.yml packaging/helm/tandemq/files/tandemq.rules.yml && \
	  $(PROMTOOL) test rules tests/data/prometheus_alerts.yml; } > build/monitoring.log 2>&1 || \
	  { cat build/monitoring.log; exit 1; }

# Runs the simulator with RUNS seeds. SEED=n prints the trace of that one run.
RUNS ?= 10000
SEED ?= 0
sim: $(UNIT_TESTS)
	$(Q)TANDEMQ_SIM_SEED=$(SEED) TANDEMQ_SIM_SEEDS=$(RUNS) $< \
	  -tc='a default pair*,a split pair*,a pair keeps*,bridged sites keep*'

# Verifies failover/model with spin, including the outcome of each wrong order of steps.
model:
	$(Q)failover/model/check build/model

# Runs each fuzzer for T seconds, one per processor, from the seeds in tests/fuzz/corpus/NAME_fuzz
# and the dictionary tests/fuzz/NAME_fuzz.dict. New inputs go to build/fuzz/corpus, and failing ones
# to build/fuzz/artifacts. SEED=n fixes the random seed. Without -entropic=0, hub_fuzz would spend
# most of its time in libFuzzer's bookkeeping.
fuzz:
	@$(MAKE) FLAVOUR=fuzz fuzzers
	@$(MAKE) FLAVOUR=fuzz $(FUZZERS:%=run-%)
fuzzers: $(FUZZERS:%=$(B)/%)
.PHONY: $(FUZZERS:%=run-%) $(FUZZERS:%=replay-%)
$(FUZZERS:%=run-%): run-%: $(B)/%
	@mkdir -p build/fuzz/corpus/$* build/fuzz/artifacts
	$(call say,FUZZ,$* for $(T) s)
	$(Q)UBSAN_OPTIONS=print_stacktrace=1 \
	  $< -max_total_time=$(T) -seed=$(SEED) -timeout=10 -rss_limit_mb=2048 -entropic=0 \
	  -print_final_stats=1 -verbosity=0 -artifact_prefix=build/fuzz/artifacts/$*- \
	  $(addprefix -dict=,$(wildcard tests/fuzz/$*.dict)) \
	  build/fuzz/corpus/$* tests/fuzz/corpus/$* > build/fuzz/$*.log 2>&1 || \
	  { tail -n 60 build/fuzz/$*.log; exit 1; }
	@printf '%-5s %s: %s inputs, none failed\n' FUZZ $* \
	  "$$(sed -n 's/^stat::number_of_executed_units: *//p' build/fuzz/$*.log)"

# Runs each seed once. This needs no coverage, so it reuses the objects of `make asan`.
fuzz-corpora:
	@$(MAKE) FLAVOUR=asan $(FUZZERS:%=replay-%)
$(FUZZERS:%=replay-%): replay-%: $(B)/%
	$(Q)UBSAN_OPTIONS=print_stacktrace=1 $< -timeout=60 -artifact_prefix=$<- tests/fuzz/corpus/$*/* \
	  > $<.log 2>&1 || { tail -n 60 $<.log; exit 1; }
	@printf '%-5s %s: %s seeds, none failed\n' FUZZ $* "$$(grep -c '^Executed ' $<.log)"

# The end-to-end tests start the daemons of build/release themselves, on free ports.
e2e: all $(TOOLS) $(if $(filter short,$(TIER)),,$(TOOLS)-all $(NODE_MODULES))
	$(call say,RUN,tests/e2e)
	$(Q)$(PYTEST) tests/e2e --tier=$(TIER) $(ARGS)

# Tests the packages on booted machines. The tests build the packages; the slow compiles and the
# download for the images are here.
packages-test: all $(TOOLS)-ci
	@$(MAKE) LINK=static all $(IMAGE_PACKAGES)
	$(call say,RUN,tests/e2e/packages)
	$(Q)$(PYTEST) tests/e2e/packages $(ARGS)

# The short form of `make long PART=kubernetes`: types the guide in a real cluster, as root.
helm-test: all $(TOOLS)-all
	$(Q)$(PYTEST) -n0 -s tests/e2e/long/test_kubernetes.py $(or $(ARGS),-k guide)

# Runs a plant on booted machines with a fault each minute, as root; see docs/internals/soak.md.
MINUTES ?= 60
soak: $(TOOLS) $(TOOLS)-ci
	$(Q)PYTHONPATH=tests/e2e /usr/bin/python3 -m soak --minutes=$(MINUTES) $(ARGS)

# Runs the benchmarks; see ARGS=--help. ARGS='--all --write' writes docs/reference/benchmarks.md.
bench: all $(BENCH) $(TOOLS)-all
	$(Q)$(WITH_TOOLS) tests/bench/run $(ARGS)

# Compares the instructions for each message with tests/bench/instructions.json. Edited sources stay
# in their units here, because compiling them separately would change the inlining.
instructions:
	@$(MAKE) EDITED= $(P)/tandemq_instructions
	$(Q)/usr/bin/python3 tests/bench/instructions.py $(P)/tandemq_instructions $(ARGS)
