# Installs the dependencies, and starts a pair to try out.

.PHONY: deps dev-deps test-all-deps ci-deps run demo

INSTALL_DEPS = @CXX='$(COMPILER)' FLAGS=$(call quote,$(call compile_flags,$(SINK_CPPFLAGS))) \
               packaging/install_deps
deps:
	$(INSTALL_DEPS) packaging/{,sink_}deps.txt
dev-deps:
	$(INSTALL_DEPS) packaging/{,sink_,dev_}deps.txt
	@$(MAKE) --silent $(TOOLS)
test-all-deps: dev-deps
	@packaging/install_deps packaging/test_all_deps.txt <($(NPM_IF_MISSING))
	@$(MAKE) --silent $(TOOLS)-all $(NODE_MODULES)
ci-deps: test-all-deps
	@packaging/install_deps packaging/ci_deps.txt
	@$(MAKE) --silent $(TOOLS)-ci

# The servers that tests start are unpacked, not installed.
TOOLS := build/tools/unpacked
WITH_TOOLS := PATH="$(CURDIR)/build/tools/bin:$$PATH"
$(TOOLS): packaging/dev_tools.txt packaging/unpack
	$(Q)rm -rf $(@D) && packaging/unpack $< $(@D) && touch $@
$(TOOLS)-all: packaging/test_all_tools.txt $(TOOLS)
	$(Q)packaging/unpack $< $(@D) && touch $@
$(TOOLS)-ci: packaging/ci_tools.txt $(TOOLS)-all
	$(Q)packaging/unpack $< $(@D) && touch $@

# The web console and its tests need npm. A Node.js that is not Debian's brings its own.
NPM_IF_MISSING := command -v npm > /dev/null || echo npm
NODE_MODULES := src/admin/console/node_modules/.package-lock.json
$(NODE_MODULES): src/admin/console/package-lock.json
	@packaging/install_deps <($(NPM_IF_MISSING))
	$(call say,NPM,$(@D))
	$(Q)npm ci --prefix src/admin/console --silent --no-audit --no-fund && touch $@

# Starts a primary on RUN_PORT and a standby on the next port, or a single broker with NODES=1.
NODES ?= 2
RUN_PORT ?= 1883
DEVICES ?= 1
run:
	$(INSTALL_DEPS) packaging/deps.txt
	@$(MAKE) broker
	@NODES=$(NODES) RUN_PORT=$(RUN_PORT) DEVICES=$(DEVICES) exec packaging/run

# Kills the primary under load and prints a one-page report. When run as root, it uses keepalived
# in network namespaces.
demo: broker
	$(Q)$(WITH_TOOLS) /usr/bin/python3 tests/e2e/demo.py $(ARGS)
