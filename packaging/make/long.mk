# The tests before a release, in parts of at most 45 minutes on two cores. Run them as root.
# docs/internals/release.md lists the parts with their times. tests/e2e/test_repository.py checks
# that list, and that each file in tests/e2e/long belongs to exactly one part.

LONG_PARTS := sim scaled pair failovers budgets bench bridges postgresql kafka sparkplug machines \
              plant-machines plant-network plant-failures plant-random access containers \
              kubernetes connections libraries arm64 newest fuzz soak
.PHONY: long long-setup $(LONG_PARTS:%=long-%)

# Runs PART, or else all parts in turn. A failed part does not stop the others. With CI set, a
# skipped test is a failure.
long: export CI := true
long:
	$(if $(filter-out $(LONG_PARTS),$(PART)),$(error PART is one of: $(LONG_PARTS)))
	$(if $(ARGS),$(if $(word 2,$(or $(PART),$(LONG_PARTS))),$(error ARGS needs a single PART)))
	@summary= status=0; \
	for part in $(or $(PART),$(LONG_PARTS)); do \
	  began=$$SECONDS result=passed; \
	  $(MAKE) long-$$part || result=FAILED status=1; \
	  minutes=$$(((SECONDS - began + 59) / 60)); \
	  summary+=$$(printf '\n%-11s %s after %d min' $$part $$result $$minutes); \
	done; \
	echo "$$summary"; exit $$status

long-setup:
	$(STEP) $(MAKE) ci-deps
	$(STEP) $(MAKE) all $(BENCH)
$(filter-out long-fuzz long-newest,$(LONG_PARTS:%=long-%)): long-setup

# Runs tests/e2e/long/test_NAME.py for each NAME in $(1), one test at a time.
long_tests = $(STEP) $(PYTEST) -n0 -s --full $(1:%=tests/e2e/long/test_%.py) $(ARGS)
# Runs the command $(1) for each word in $(2), which replaces the %, even if an earlier one fails.
each_step = @status=0; $(foreach one,$(2),.ci/step $(subst %,$(one),$(1)) || status=1;) \
            exit $$status
BENCH_SCRIPT := /usr/bin/python3 tests/bench/%.py

long-sim:
	$(STEP) $(MAKE) sim
	$(STEP) env TANDEMQ_CONFIG_SEEDS=10000 $(UNIT_TESTS) -sf='*config_model_test*'
	$(STEP) env TANDEMQ_SIM_ALL_LIMITS=1 $(UNIT_TESTS) -sf='*bridge_cuts_test*'
	$(STEP) env TANDEMQ_SIM_FULL_TIMELINE=1 $(UNIT_TESTS) -sf='*timeline/capacity_test*'
long-scaled:
	$(STEP) $(PYTEST) tests/e2e --full -m scaled $(ARGS)
long-pair:
	$(call long_tests,lost_site relay_load revocation_table two_pairs verdict_table)
long-failovers:
	$(STEP) /usr/bin/python3 tests/bench/failovers.py $(ARGS)
long-budgets:
	$(call each_step,$(BENCH_SCRIPT),balancer bookkeeping broadcasts config_change console_strangers \
	  new_user retained_pictures revocation scrub slow_devices slow_line sparkplug stalled_disk \
	  start stop upgrades work_queue)
	$(STEP) /usr/bin/python3 tests/bench/slow_devices.py --failover
long-bench:
	$(call each_step,tests/bench/run --%,hostile replicated kafka)
long-bridges:
	$(STEP) packaging/install_deps <(echo default-jre-headless)
	$(call long_tests,bridge_contract_others bridge_options bridge_rounds bridge_slow_proxy \
	  mosquitto_crashes mosquitto_every_option mosquitto_roles mosquitto_sessions)
long-postgresql:
	$(call long_tests,postgresql_failovers)
long-kafka:
	$(call long_tests,kafka_outages kafka_scaling)
long-sparkplug:
	$(call long_tests,sparkplug_real)
# The upgrade test builds commit b985cefe, which needs cpp-httplib.
long-machines:
	$(STEP) packaging/install_deps <(echo libcpp-httplib-dev)
	$(call long_tests,floating_pair pair_faults releases upgrades)
long-plant-machines:
	$(STEP) $(PYTEST) -n0 --full tests/e2e/packages/test_plant_machines.py $(ARGS)
long-plant-network:
	$(STEP) $(PYTEST) -n0 --full tests/e2e/packages/test_plant_network.py $(ARGS)
long-plant-failures:
	$(call long_tests,keepalived_faults plant_failures)
long-plant-random:
	$(STEP) $(PYTEST) -n0 -s --full tests/e2e/packages/test_plant_random.py $(ARGS)
long-access:
	$(STEP) $(PYTEST) -n4 --full tests/e2e/packages/test_access_model.py $(ARGS)
long-containers:
	$(STEP) $(MAKE) $(UNIT_TESTS)
	$(call long_tests,docker kubernetes_witness)
long-kubernetes:
	$(call long_tests,kubernetes)
long-connections:
	$(call long_tests,connections)
long-libraries:
	$(STEP) packaging/install_deps <(printf '%s\n' default-jdk-headless libmqtt-client-java)
	$(call long_tests,libraries oauth2_proxy)
long-arm64:
	$(STEP) packaging/install_deps <(echo g++-aarch64-linux-gnu)
	$(STEP) packaging/unpack <(echo qemu-user-static qemu-aarch64-static) $(dir $(TOOLS))
	$(call long_tests,arm64)
long-newest:
	$(STEP) $(MAKE) dev-deps
	$(call each_step,packaging/newest % all check,g++ clang++)
long-fuzz:
	$(STEP) $(MAKE) ci-deps
	$(STEP) $(MAKE) fuzz T=120
long-soak:
	$(STEP) $(MAKE) soak MINUTES=0 ARGS='--interval=1 $(ARGS)'
	$(STEP) $(MAKE) soak MINUTES=0 ARGS='--interval=1 --witness $(ARGS)'
