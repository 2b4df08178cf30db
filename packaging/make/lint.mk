# Formats and lints the code, regenerates the files that are checked in, and builds the site.

.PHONY: format lint clang-tidy docs site console

FORMATTED = $(shell find $(wildcard src replication failover tests packaging) -name '*.[ch]pp')
format:
	$(Q)clang-format -i $(FORMATTED)

# cppcheck 2.10 gives up on a file with a literal such as 5s. It therefore reads a copy of the sources
# that has duration_s(5) instead.
LINTED := build/cppcheck/sources
WITHOUT_CHRONO_LITERALS := s/\b([0-9][0-9\x27]*)(ns|us|ms|s|min|h)\b/duration_\2(\1)/g
# cppcheck spends nine tenths of its time on headers, so the sources of a directory are checked as one
# unit. The sources below are checked alone, because cppcheck misreads their calls in a unit.
LINTED_ALONE := src/admin/handlers/acl.cpp src/cli/role_commands.cpp \
                src/server/net/relay/relay_acceptor.cpp
# jemalloc with huge pages saves a third of cppcheck's time.
WITH_JEMALLOC := LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always
lint:
	$(call say,LINT,clang-format)
	$(Q)clang-format --dry-run -Werror $(FORMATTED)
	$(call say,LINT,cppcheck)
	$(Q)rm -rf $(LINTED) && mkdir -p $(LINTED)
	$(Q)find src replication failover -name node_modules -prune -o -name '*.[ch]pp' -print | \
	  xargs cp --parents -t $(LINTED)
	$(Q)find $(LINTED) -type f | xargs sed -Ei '$(WITHOUT_CHRONO_LITERALS)'
	$(Q)for source in $(filter-out $(LINTED_ALONE),$(LIB_SOURCES) $(MAIN_SOURCES)); do \
	  unit=$${source%/*}; echo "#include \"$$source\"" >> $(LINTED)/$${unit//\//-}.cpp; done
	$(Q)cd $(LINTED) && $(WITH_JEMALLOC) \
	  cppcheck -q -j$$(nproc) --cppcheck-build-dir=.. --std=c++20 --language=c++ \
	  --enable=warning,performance,portability --inline-suppr --error-exitcode=1 \
	  --suppressions-list=$(CURDIR)/tests/cppcheck.txt -Isrc -I. *.cpp $(LINTED_ALONE)

# This takes eight seconds per file, so it is not part of lint. FILES=... selects files.
FILES = $(LIB_SOURCES) $(MAIN_SOURCES)
clang-tidy:
	$(Q)printf '%s\n' $(FILES) | xargs -P$$(nproc) -I{} \
	  clang-tidy --quiet {} -- -std=c++20 $(OWN_CPPFLAGS) $(SINK_CPPFLAGS) $(CPPFLAGS)

# Regenerates the files that are derived from the code. Tests check that they are up to date.
docs: $(P)/tandemqd $(UNIT_TESTS)
	$(call say,DOCS,docs/reference/mqtt.md docs/openapi.json)
	$(Q)TANDEMQ_WRITE_DOCS=1 $(UNIT_TESTS) --test-suite=generated -m
	$(call say,DOCS,etc/tandemq.conf docs/man/tandemq.conf.5)
	$(Q)mkdir -p docs/man
	$(Q)$(P)/tandemqd --print-config-sample > $(B)/tandemq.conf && mv $(B)/tandemq.conf etc/
	$(Q)$(P)/tandemqd --print-config-man > $(B)/tandemq.conf.5 && mv $(B)/tandemq.conf.5 docs/man/
	$(Q)cp etc/prometheus/tandemq.rules.yml packaging/helm/tandemq/files/  # Helm warns about links.
	$(call say,DOCS,docs/reference/settings.md docs/reference/commands.md)
	$(Q)packaging/site/reference

# Checks the documentation, and builds it as HTML. The output of mkdocs goes to a file, because
# --quiet would also hide the warnings that must fail the build.
site:
	$(call say,SITE,build/site)
	$(Q)packaging/site/reference --check
	$(Q)packaging/site/check sources
	$(Q)mkdir -p build && /usr/bin/python3 -m mkdocs build -f packaging/site/mkdocs.yml \
	  > build/site.log 2>&1 || { cat build/site.log; exit 1; }
	$(Q)packaging/site/check site

# Builds the web console and the Grafana dashboard. The results are checked in.
console: $(NODE_MODULES)
	$(call say,BUILD,src/admin/console/built etc/grafana)
	$(Q)node src/admin/console/build.mjs
