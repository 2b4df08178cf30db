# tandemq. `make help` lists the targets. One flavour a build directory: build/release, build/asan,
# build/tsan, build/fuzz. Say V=1 to see whole commands, FLAVOUR=... to choose a flavour by hand,
# UNITY=0 to compile each source by itself and without a precompiled header.

FLAVOUR ?= $(or $(ARCH),release)
DEBUG ?= -g1
LINK ?= shared
UNITY ?= 1
V ?= 0
T ?= 30
PREFIX ?= /usr/local
SYSCONFDIR ?= /etc
UNITDIR ?= /usr/lib/systemd/system
ZSHDIR ?= $(PREFIX)/share/zsh/site-functions
INSTALL_PROGRAM ?= install --strip

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SUFFIXES:
.SECONDARY:
ifeq ($(MAKELEVEL),0)
# Output is gathered by target, but for those whose reader waits at the screen.
WATCHED := deps dev-deps ci-deps run demo test e2e packages-test soak long bench
MAKEFLAGS += --no-print-directory -j$(shell nproc) \
             $(if $(filter $(WATCHED),$(MAKECMDGOALS)),,--output-sync=target)
endif
Q := $(if $(filter 1,$(V)),,@)
say = $(if $(filter 1,$(V)),,@printf '%-5s %s\n' '$(1)' "$(2)")

, := ,

# ---------------------------------------------------------------- flavours

B := build/$(FLAVOUR)
HARDENED := -fstack-protector-strong -D_FORTIFY_SOURCE=2
ASAN_AND_UBSAN := -fsanitize=address,undefined -fno-sanitize-recover=all
ifeq ($(FLAVOUR),release)
  COMPILER := g++
  # Enough for backtraces, with the lines of inlined functions too. What a debugger shows of variables
  # needs -g, which takes a fifth longer to compile.
  FLAVOUR_FLAGS := -O2 $(DEBUG) $(HARDENED)
else ifeq ($(FLAVOUR),tsan)
  # With a precompiled header, clang compiles this faster than g++.
  COMPILER := clang++
  # Asio's fences are nothing that ThreadSanitizer understands; its locks are, and they suffice.
  FLAVOUR_FLAGS := -O0 -g1 -fsanitize=thread -DASIO_DISABLE_FENCED_BLOCK
else ifeq ($(FLAVOUR),asan)
  COMPILER := clang++
  FLAVOUR_FLAGS := -O0 -g1 -fno-omit-frame-pointer $(ASAN_AND_UBSAN)
  # The unit tests spend their time here. Elsewhere optimising takes longer than it saves.
  OPTIMISED := $(addsuffix %,$(addprefix src/,base broker journal mqtt session topic) \
                 failover replication tests/sim.)
else ifeq ($(FLAVOUR),fuzz)
  COMPILER := clang++
  FLAVOUR_FLAGS := -O1 -g1 -fno-omit-frame-pointer $(ASAN_AND_UBSAN) -fsanitize=fuzzer-no-link
else ifeq ($(FLAVOUR),arm64)
  # For gateways. The packages g++-aarch64-linux-gnu and mmdebstrap have what compiles it here.
  COMPILER := aarch64-linux-gnu-g++
  AR := aarch64-linux-gnu-ar
  SYSROOT := $(B)/root
  FLAVOUR_FLAGS := -O2 $(DEBUG) $(HARDENED) --sysroot=$(CURDIR)/$(SYSROOT)
else
  $(error FLAVOUR is release, asan, tsan, fuzz or arm64, not '$(FLAVOUR)')
endif

SANITIZED := $(filter asan tsan fuzz,$(FLAVOUR))

CXX := $(if $(shell command -v ccache),ccache )$(COMPILER)
# All clones share the cache. For a precompiled header NAME.gch, ccache hashes NAME.gch.sum.
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_SLOPPINESS := pch_defines,time_macros
export CCACHE_PCH_EXTSUM := true
# On a miss ccache reads the compiler's list of headers instead of preprocessing the source once more.
# That list must name the system's headers too, hence -MD.
export CCACHE_DEPEND := true
# The macros of spdlog and cpp-httplib are those with which Debian compiled them.
CPPFLAGS := -Isrc -I. -DASIO_STANDALONE -DASIO_SEPARATE_COMPILATION \
            -DSPDLOG_SHARED_LIB -DSPDLOG_COMPILED_LIB -DSPDLOG_FMT_EXTERNAL \
            -DCPPHTTPLIB_OPENSSL_SUPPORT -DCPPHTTPLIB_ZLIB_SUPPORT -DCPPHTTPLIB_BROTLI_SUPPORT
# Debug information names sources relative to this directory, so that each directory builds the same.
CXXFLAGS := -std=c++20 $(FLAVOUR_FLAGS) -pthread -ffile-prefix-map=$(CURDIR)=. \
            -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror
# g++ 12 sees overlaps in operator+ of strings that are not there (its bug 105651), and 14 takes each
# reference that a function returns for one to its arguments.
CXXFLAGS += $(if $(filter g++ %-g++,$(COMPILER)),-Wno-restrict -Wno-dangling-reference)
# In a large unit g++ soon stops inlining. Where each message passes, higher limits save 6 % of the
# instructions. -O3 saves 2 %.
MESSAGE_PATH := $(addsuffix %,$(addprefix src/,broker journal mqtt net session))
INLINING := $(if $(filter release,$(FLAVOUR)),$(addprefix --param=,inline-unit-growth=200 \
              early-inlining-insns=14 max-inline-insns-auto=40 max-inline-insns-single=150))
LDFLAGS := $(FLAVOUR_FLAGS) -pthread -Wl,--as-needed,-z,now $(if $(SANITIZED),-fuse-ld=mold)

# Programs are linked into P. LINK=static links the same objects for packages. Such a program needs
# only what each system has and updates: libc from 2.34 on, OpenSSL 3 and libsystemd.
ifeq ($(LINK),shared)
  P := $(B)
  LDLIBS := -largon2 -lrocksdb -lssl -lcrypto -lboost_program_options -lcpp-httplib \
            -lprometheus-cpp-core -lspdlog -lfmt -lsqlite3 -lsystemd -lxxhash
  ALLOCATOR := $(if $(filter release,$(FLAVOUR)),-Wl$(,)--no-as-needed -ljemalloc)
else ifneq ($(and $(filter static,$(LINK)),$(filter release arm64,$(FLAVOUR))),)
  P := $(B:build/release=build/static)
  # libsystemd loads the lz4 and zstd of the system, which must not call ours.
  LDLIBS := $(patsubst %,-l:lib%.a,argon2 rocksdb boost_program_options sqlite3 xxhash snappy lz4 zstd bz2 \
              brotlienc brotlidec brotlicommon z) -Wl,--exclude-libs,liblz4.a:libzstd.a \
            -lssl -lcrypto -lsystemd
  LDFLAGS += -static-libstdc++ -static-libgcc
  ALLOCATOR := -l:libjemalloc_pic.a
  STATIC := $(B)/obj/packaging/compat.o $(P)/libdebian.a
  # Debian ships these as shared libraries only.
  COMPILED := $(shell dpkg-query -W -f '$${source:Package}=$${source:Version} ' \
                libcpp-httplib-dev libfmt-dev libspdlog-dev prometheus-cpp-dev)
else
  $(error LINK is shared, or static with FLAVOUR=release or ARCH=arm64, not '$(LINK)')
endif

# ---------------------------------------------------------------- sources

sources_in = $(if $(wildcard $(1)),$(shell find $(wildcard $(1)) -name '*.cpp' | LC_ALL=C sort))
objects_of = $(patsubst %.cpp,$(B)/obj/%.o,$(1))

# Of the programs only main() is outside of the library, so that tests reach the rest.
LIB_SOURCES := $(filter-out %/main.cpp,$(call sources_in,src replication failover))
DAEMON_SOURCES := $(wildcard src/daemon/main.cpp)
CTL_SOURCES := $(wildcard src/cli/main.cpp)
SINK_SOURCES := $(wildcard src/sink/main.cpp)
UNIT_SOURCES := $(filter-out tests/e2e/% tests/bench/% tests/fuzz/%,$(call sources_in,tests))
ifeq ($(FLAVOUR),tsan)
  UNIT_SOURCES := $(filter-out %_test.cpp tests/sim/%,$(UNIT_SOURCES)) \
                  $(or $(shell tests/with_threads),$(error tests/with_threads lists no test))
endif
BENCH_SOURCES := $(call sources_in,tests/bench)
FUZZ_SOURCES := $(call sources_in,tests/fuzz)
FUZZERS := $(patsubst tests/fuzz/%.cpp,%,$(filter %_fuzz.cpp,$(FUZZ_SOURCES)))
# The support code of the tests that the fuzzers include.
SHARED_SOURCES := $(sort $(wildcard $(shell sed -n 's|^.include "\(tests/.*\)\.hpp"|\1.cpp|p' \
                    tests/fuzz/*.?pp)))

# Most of the time goes into headers, so many sources are compiled as one unit. What is local to a
# source therefore has a name that no other source of its directory gives to something else.
#
# In the release build a unit has about 20 sources of a directory. A checksum of its name says which unit
# a source belongs to, so a new file changes one unit. Only each 26th file of a directory brings a new
# unit, which divides the directory again. The sanitizer builds, which are seldom made after a small
# change, have one unit for a directory.
#
# Tests are quick to compile once their headers are read, so the directories of tests that need the same
# headers form one unit, with their support code, whose local names are therefore unique in the group.
# A directory that is not listed has a unit of its own.
TEST_GROUPS := broker+diagnostics+journal+mqtt+session+topic access+base+bridge+config+console+settings+sink+tests+tidy \
               admin+cli+daemon+node+pair+recovery+migrate net+os+outbound \
               core+replication+store
# A subdirectory shares the units of its parent, except for these. tandemqctl links the command table,
# and must not get the daemon with it. Only the servers need cpp-httplib.
OWN_UNITS := src/admin/commands src/admin/http
define UNIT_OF
BEGIN {
  for (i = 32; i < 127; ++i) code[sprintf("%c", i)] = i;
  for (i = split("$(TEST_GROUPS)", groups); i > 0; --i)
    for (j = split(groups[i], members, "+"); j > 0; --j) group[members[j]] = members[1];
}
{
  depth = split($$0, parts, "/");
  directory = depth > 2 && /^(src|tests)/ ? parts[1] "/" parts[2] : parts[1];
  if (index(" $(OWN_UNITS) ", " " directory "/" parts[3] " ")) directory = directory "/" parts[3];
  if (/_test.cpp$$/ || (/^tests/ && !/^tests.(sim|bench)/)) {
    sub(".*/", "", directory);
    directory = "tests/" (directory in group ? group[directory] : directory) "_test";
  } else if (!"$(SANITIZED)") {
    ++count[directory];
  }
  directories[NR] = directory; names[NR] = $$0;
  for (i = 1; i <= length($$0); ++i) sum[NR] = (sum[NR] * 31 + code[substr($$0, i, 1)]) % 65521;
}
END {
  for (i = 1; i <= NR; ++i) {
    units = int(1 + count[directories[i]] / 26);
    print directories[i] "." (1 + sum[i] % units) ":" names[i];
  }
}
endef
UNITED := $(if $(filter 0,$(UNITY)),,$(LIB_SOURCES) $(filter-out tests/main.cpp,$(UNIT_SOURCES)))
# Words like src/net.2:src/net/hub.cpp.
UNIT_MEMBERS := $(if $(UNITED),$(shell printf '%s\n' $(UNITED) | awk '$(UNIT_OF)'))
unit_sources = $(patsubst $(1):%,%,$(filter $(1):%,$(UNIT_MEMBERS)))
UNITS := $(sort $(foreach member,$(UNIT_MEMBERS),$(firstword $(subst :, ,$(member)))))
# A source that no unit has would be missing without an error, or only fail to link.
LEFT_OUT := $(filter-out $(foreach unit,$(UNITS),$(call unit_sources,$(unit))),$(UNITED))
$(if $(LEFT_OUT),$(error No compile unit has $(LEFT_OUT)))

LIB_OBJECTS := $(patsubst %,$(B)/unity/%.o,$(filter-out tests%,$(UNITS))) \
               $(call objects_of,$(filter-out $(UNITED),$(LIB_SOURCES)))
# The web console, whose files are a part of the daemon.
CONSOLE_FILES := $(B)/obj/src/admin/http/console_files.o
LIB_OBJECTS += $(CONSOLE_FILES)
TEST_OBJECTS := $(patsubst %,$(B)/unity/%.o,$(filter tests%,$(UNITS))) \
                $(call objects_of,$(filter-out $(UNITED),$(UNIT_SOURCES)))

LIB := $(B)/libtandemq.a
DAEMON := $(if $(DAEMON_SOURCES),$(P)/tandemqd)
CTL := $(if $(CTL_SOURCES),$(P)/tandemqctl)
SINK := $(if $(SINK_SOURCES),$(P)/tandemq-sink-postgresql)
UNIT_TESTS := $(P)/unit_tests
BENCH := $(if $(BENCH_SOURCES),$(P)/tandemq_bench)

.PHONY: all help deps dev-deps ci-deps run demo test test-programs check unit-tests monitoring-test \
        model asan tsan sim fuzz fuzzers fuzz-corpora e2e packages-test soak long bench \
        format lint clang-tidy install install-sink-postgresql deb rpm repo docs console clean FORCE

all: $(DAEMON) $(CTL) $(SINK)

# ---------------------------------------------------------------- compile and link

# The libraries of another processor, unpacked and not installed.
build/arm64/root:
	$(call say,ROOT,$@)
	$(Q)rm -rf $@.new && mkdir -p $(@D)
	$(Q)mmdebstrap --quiet --variant=extract --architectures=arm64 \
	  --include=$$(grep -o '^[^ ]*-dev' packaging/deps.txt | paste -sd,) \
	  $$(. /etc/os-release && echo $$VERSION_CODENAME) $@.new && mv $@.new $@

# Writes what a command prints to the target, but only if the text has changed: so a change of flags
# or of a list of sources rebuilds what depends on it, and nothing else does.
update = @mkdir -p $(@D); text=$$($(1)); cmp -s $@ <<< "$$text" || cat > $@ <<< "$$text"
# Without ccache, which does not change an object.
$(B)/compile.flags: FORCE | $(SYSROOT)
	$(call update,echo '$(COMPILER) $(CPPFLAGS) $(CXXFLAGS)')
build/%.sources: FORCE
	$(call update,echo '$(SOURCES)')
$(B)/lib.sources: SOURCES = $(LIB_SOURCES)
$(B)/shared.sources: SOURCES = $(SHARED_SOURCES)
$(P)/daemon.sources: SOURCES = $(DAEMON_SOURCES) $(LDFLAGS) $(LDLIBS)
$(P)/ctl.sources: SOURCES = $(CTL_SOURCES) $(LDFLAGS) $(LDLIBS)
$(P)/sink.sources: SOURCES = $(SINK_SOURCES) $(LDFLAGS) $(LDLIBS)
$(P)/unit.sources: SOURCES = $(UNIT_SOURCES) $(LDFLAGS) $(LDLIBS)
$(P)/bench.sources: SOURCES = $(BENCH_SOURCES) $(LDFLAGS) $(LDLIBS)
$(P)/debian.sources: SOURCES = $(COMPILED)

# How many objects a first build has still to compile.
PROGRAM_OBJECTS := $(LIB_OBJECTS) $(call objects_of,$(DAEMON_SOURCES) $(CTL_SOURCES) $(SINK_SOURCES))
$(PROGRAM_OBJECTS): WANTED := $(PROGRAM_OBJECTS)
$(TEST_OBJECTS): WANTED := $(TEST_OBJECTS)
LEFT = $$(ls $(WANTED) 2>&1 > /dev/null | sed -n '$$=' | sed 's/.*/(& left)/')

$(CONSOLE_FILES): src/admin/http/console_files.S $(wildcard src/console/built/*) $(B)/compile.flags
	@mkdir -p $(@D)
	$(call say,AS,$<)
	$(Q)$(COMPILER) $(if $(SYSROOT),--sysroot=$(CURDIR)/$(SYSROOT)) -c $< -o $@

# Tests are compiled without optimisation: they run once, and the code that they test does the work.
# The simulator and the benchmark do their own.
is_test_code = $(or $(findstring _test,$(1)),$(filter-out tests/sim% tests/bench/%,\
                 $(if $(SANITIZED),,$(filter tests/%,$(1)))))
TEST_FLAGS := -O0 -U_FORTIFY_SOURCE -DDOCTEST_CONFIG_SUPER_FAST_ASSERTS

# The tests of the sanitizer builds have a precompiled header. The library and g++ gain too little
# from one.
ifneq ($(and $(filter asan tsan,$(FLAVOUR)),$(UNITS)),)
PCH_USERS := $(filter-out $(OPTIMISED:%=$(B)/unity/%),$(TEST_OBJECTS)) \
             $(call objects_of,$(FUZZ_SOURCES))
PCH_FLAGS := -fpch-instantiate-templates -Xclang -fno-pch-timestamp
$(PCH_USERS): PCH = $(PCH_FLAGS) -include $(B)/precompiled.h
$(PCH_USERS): tests/precompiled.h | $(B)/precompiled.h.gch
endif
$(B)/precompiled.h: tests/precompiled.h
	@mkdir -p $(@D) && cp $< $@
# An upgrade of a package may change the headers in it.
$(B)/precompiled.h.gch: $(B)/precompiled.h $(B)/compile.flags $(wildcard /var/lib/dpkg/status)
	$(call say,PCH,$@)
	$(Q)$(COMPILER) $(CPPFLAGS) $(CXXFLAGS) $(PCH_FLAGS) -x c++-header $< -o $@
	$(Q)$(COMPILER) $(CPPFLAGS) $(CXXFLAGS) -E -P -x c++ $< | sha256sum > $@.sum

# Huge pages, and fewer runs of the garbage collector of g++, save a tenth of the time.
COMPILE = $(Q)GLIBC_TUNABLES=glibc.malloc.hugetlb=1 $(CXX) $(CPPFLAGS) $(CXXFLAGS) $(PCH) \
            $(if $(SANITIZED),,--param=ggc-min-heapsize=524288) \
            $(if $(call is_test_code,$*),$(TEST_FLAGS)) $(if $(filter $(OPTIMISED),$*),-O1) \
            $(if $(filter $(MESSAGE_PATH),$*),$(INLINING)) -MD -MP -c $< -o $@
$(B)/obj/%.o: %.cpp $(B)/compile.flags
	@mkdir -p $(@D)
	$(call say,CXX,$< $(LEFT))
	$(COMPILE)

# Tests are free in their names: each gets a namespace of its own around it, which sees ours. Their
# headers come first and so stay outside. Their support code comes last, where they cannot see it.
NAMESPACES := tandemq $(addprefix tandemq::,doctor failover mqtt sim tests tidy)
define includes
for source in $(1); do printf '#include "%s"\n' $$source; done
endef
define test_unit
grep -h '^#include' $(filter %_test.cpp,$(1)) /dev/null | LC_ALL=C sort -u || true; \
printf 'namespace %s {}\n' $(NAMESPACES); \
number=0; for source in $(filter %_test.cpp,$(1)); do \
  number=$$((number + 1)); \
  for space in $(NAMESPACES); do \
    echo "namespace test_$$number::$$space { using namespace ::$$space; }"; done; \
  printf 'namespace test_%s {\n#include "%s"\n}\n' $$number $$source; done; \
$(call includes,$(filter-out %_test.cpp,$(1)))
endef
$(B)/unity/%.cpp: FORCE
	$(call update,$(call $(if $(findstring _test,$*),test_unit,includes),$(call unit_sources,$*)))
$(B)/unity/%.o: $(B)/unity/%.cpp $(B)/compile.flags
	$(call say,CXX,$(basename $*) $(suffix $*) $(LEFT))
	$(COMPILE)

# Thin archives: they name the objects instead of copying them, and only those used are linked.
$(LIB): $(LIB_OBJECTS) $(B)/lib.sources
$(B)/libshared.a: $(call objects_of,$(SHARED_SOURCES)) $(B)/shared.sources
$(LIB) $(B)/libshared.a:
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) rcT $@ $(filter %.o,$^)
$(P)/libdebian.a: packaging/static_libs $(P)/debian.sources | $(SYSROOT)
	$(call say,CXX,$@: $(COMPILED))
	$(Q)CXX='$(CXX)' AR='$(AR)' FLAGS='$(CPPFLAGS) -std=c++20 $(FLAVOUR_FLAGS) -pthread' \
	  $< $@ $(COMPILED)

link = $(Q)$(COMPILER) $(LDFLAGS) $(filter %.o,$^) $(filter %.a,$^) $(LDLIBS)

# The libraries in the daemon, ctl or sink. An upgrade of a package changes their versions.
COMPONENTS = LINK=$(LINK) COMPILER=$(COMPILER) SYSROOT=$(SYSROOT) VERSION=$(VERSION) \
             packaging/components
$(P)/%.components.o: packaging/components packaging/components.tsv src/console/package-lock.json \
                     $(wildcard /var/lib/dpkg/status) | $(SYSROOT)
	@mkdir -p $(@D)
	$(Q)$(COMPONENTS) cpp $* | $(COMPILER) -Isrc -x c++ -c - -o $@

$(P)/tandemqd: $(call objects_of,$(DAEMON_SOURCES)) $(P)/daemon.components.o $(LIB) $(STATIC) \
               $(P)/daemon.sources
	$(call say,LINK,$@)
	$(link) $(ALLOCATOR) -o $@
$(P)/tandemqctl: $(call objects_of,$(CTL_SOURCES)) $(P)/ctl.components.o $(LIB) $(STATIC) \
                 $(P)/ctl.sources
	$(call say,LINK,$@)
	$(link) -o $@
$(P)/tandemq-sink-postgresql: $(call objects_of,$(SINK_SOURCES)) $(P)/sink.components.o $(LIB) \
                              $(STATIC) $(P)/sink.sources
	$(call say,LINK,$@)
	$(link) -lpq -o $@
# What the programs are made of, without their main().
PROGRAM_SOURCES := $(filter-out %/main.cpp,$(DAEMON_SOURCES) $(CTL_SOURCES) $(SINK_SOURCES))
$(P)/unit_tests: $(TEST_OBJECTS) $(call objects_of,$(PROGRAM_SOURCES)) $(LIB) $(STATIC) \
                 $(P)/unit.sources
	$(call say,LINK,$@)
	$(link) -lpq -o $@
$(P)/tandemq_bench: $(call objects_of,$(BENCH_SOURCES)) $(LIB) $(STATIC) $(P)/bench.sources
	$(call say,LINK,$@)
	$(link) $(ALLOCATOR) -o $@
ifneq ($(filter asan fuzz,$(FLAVOUR)),)
$(FUZZERS:%=$(B)/%): $(B)/%: $(B)/obj/tests/fuzz/%.o $(B)/libshared.a $(LIB)
	$(call say,LINK,$@)
	$(link) -fsanitize=fuzzer -o $@
endif

-include $(patsubst %.o,%.d,$(LIB_OBJECTS) $(TEST_OBJECTS) $(call objects_of,$(DAEMON_SOURCES) $(CTL_SOURCES) $(SINK_SOURCES) \
           $(UNIT_SOURCES) $(BENCH_SOURCES) $(FUZZ_SOURCES)) $(filter %.o,$(STATIC)))

# For editors and clangd: one entry for each source.
COMMAND_ENTRY := {"directory": "$(CURDIR)", "file": "&", \
                  "command": "$(COMPILER) $(CPPFLAGS) $(CXXFLAGS) -c &"}
compile_commands.json: FORCE
	$(Q)find src replication failover tests packaging -name '*.cpp' | LC_ALL=C sort | \
	  sed 's|.*|$(COMMAND_ENTRY)|; 1s/^/[/; $$!s/$$/,/; $$s/$$/]/' > $@

# ---------------------------------------------------------------- set up, run

deps:
	@packaging/install_deps packaging/deps.txt
dev-deps:
	@packaging/install_deps packaging/deps.txt packaging/dev_deps.txt <($(NPM_IF_MISSING))
	@$(MAKE) --silent $(TOOLS) $(NODE_MODULES)
ci-deps: dev-deps
	@packaging/install_deps packaging/ci_deps.txt
	@$(MAKE) --silent $(TOOLS)-ci

# The servers that tests start are unpacked, not installed.
TOOLS := build/tools/unpacked
WITH_TOOLS := PATH="$(CURDIR)/build/tools/bin:$$PATH"
$(TOOLS): packaging/dev_tools.txt packaging/unpack
	$(Q)rm -rf $(@D) && packaging/unpack $< $(@D) && touch $@
$(TOOLS)-ci: packaging/ci_tools.txt $(TOOLS)
	$(Q)packaging/unpack $< $(@D) && touch $@

# For work on the web console, and for its tests. A Node.js that is not Debian's has its own npm.
NPM_IF_MISSING := command -v npm > /dev/null || echo npm
NODE_MODULES := src/console/node_modules/.package-lock.json
$(NODE_MODULES): src/console/package-lock.json
	@packaging/install_deps <($(NPM_IF_MISSING))
	$(call say,NPM,$(@D))
	$(Q)npm ci --prefix src/console --silent --no-audit --no-fund && touch $@

# A primary on RUN_PORT and a standby on the next port, or with NODES=1 a single broker.
NODES ?= 2
RUN_PORT ?= 1883
run:
	@$(MAKE) deps
	@$(MAKE) all
	@NODES=$(NODES) RUN_PORT=$(RUN_PORT) exec packaging/run

# The primary is killed under load; a report of one page. As root with keepalived, in namespaces.
demo: all
	$(Q)$(WITH_TOOLS) /usr/bin/python3 tests/e2e/demo.py $(ARGS)

# ---------------------------------------------------------------- test

# There are three tiers: `make test`, .ci/run and `make long`. Their steps run one after the other,
# each on all processors.
STEP := @.ci/step
PYTEST := /usr/bin/python3 -m pytest
test:
	$(STEP) $(MAKE) dev-deps
	$(STEP) $(MAKE) test-programs
	$(STEP) $(MAKE) check ARGS=
	$(STEP) $(MAKE) monitoring-test
	$(STEP) $(MAKE) e2e
test-programs: all $(UNIT_TESTS) $(BENCH)

# These steps overlap, because ThreadSanitizer and spin use only one processor.
ANALYSES := $(addprefix step-,asan tsan model lint fuzz-corpora)
analysis: $(ANALYSES)
$(ANALYSES): step-%: analysis-programs $(TOOLS)
	$(STEP) $(MAKE) $*
analysis-programs: asan-programs tsan-programs
asan-programs:
	@$(MAKE) FLAVOUR=asan build/asan/unit_tests fuzzers
tsan-programs:
	@$(MAKE) FLAVOUR=tsan build/tsan/unit_tests
.PHONY: analysis $(ANALYSES) analysis-programs asan-programs tsan-programs

# The rules for this code base (tests/tidy_test.cpp) are unit tests like the others.
check: unit-tests

# ThreadSanitizer needs a fixed memory layout where the kernel randomises too many bits.
RUN_BY := $(if $(filter tsan,$(FLAVOUR)),$(shell setarch -R true 2>/dev/null && echo setarch -R)) \
          $(if $(SYSROOT),qemu-aarch64-static -L $(SYSROOT))
# With ARGS the chosen cases run in one process, which prints as it goes. So do those under
# ThreadSanitizer: it cannot see the guards of cpp-httplib's static variables, and reports a race if
# the first requests of a process are concurrent ones.
unit-tests: $(UNIT_TESTS) $(TOOLS)
	$(call say,RUN,$<)
	$(Q)$(WITH_TOOLS) ASAN_OPTIONS=detect_stack_use_after_return=1 UBSAN_OPTIONS=print_stacktrace=1 \
	  TSAN_OPTIONS=halt_on_error=1:suppressions=tests/tsan.txt \
	  $(if $(ARGS)$(filter tsan,$(FLAVOUR)),,tests/run_shards $(P)/shards) $(RUN_BY) $< $(ARGS)

asan tsan:
	@$(MAKE) FLAVOUR=$@ unit-tests

# The alerts: their syntax, the story of each, and the job that fetches the metrics.
PROMTOOL := build/tools/bin/promtool
monitoring-test: $(TOOLS)
	$(call say,RUN,promtool)
	$(Q){ $(PROMTOOL) check config --syntax-only etc/prometheus/tandemq.scrape.yml && \
	  $(PROMTOOL) check rules --lint=all --lint-fatal etc/prometheus/tandemq.rules.yml && \
	  $(PROMTOOL) test rules tests/monitoring/alerts.yml; } > build/monitoring.log 2>&1 || \
	  { cat build/monitoring.log; exit 1; }

# The pairs of tests/sim: SEED=n prints the trace of that run, RUNS=n tries n seeds.
RUNS ?= 10000
SEED ?= 0
sim: $(UNIT_TESTS)
	$(Q)TANDEMQ_SIM_SEED=$(SEED) TANDEMQ_SIM_SEEDS=$(RUNS) $< -tc='a pair keeps*,bridged sites keep*'

# What spin proves of failover/model, and how each bad order ends.
model:
	$(Q)failover/model/check build/model

# Each fuzzer runs T seconds, one a processor, from the seeds in tests/fuzz/corpus/NAME_fuzz (and
# the words in tests/fuzz/NAME_fuzz.dict). What it finds on the way is kept in build/fuzz/corpus; an
# input that fails is kept in build/fuzz/artifacts. Without -entropic=0, bookkeeping takes most of
# the time of hub_fuzz. SEED=n fixes the random seed.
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

# Each seed once. That needs no coverage, so the objects of `make asan` serve.
fuzz-corpora:
	@$(MAKE) FLAVOUR=asan $(FUZZERS:%=replay-%)
$(FUZZERS:%=replay-%): replay-%: $(B)/%
	$(Q)UBSAN_OPTIONS=print_stacktrace=1 $< -timeout=60 -artifact_prefix=$<- tests/fuzz/corpus/$*/* \
	  > $<.log 2>&1 || { tail -n 60 $<.log; exit 1; }
	@printf '%-5s %s: %s seeds, none failed\n' FUZZ $* "$$(grep -c '^Executed ' $<.log)"

# The end-to-end tests start the daemons of build/release themselves, on free ports.
e2e: all $(BENCH) $(TOOLS) $(NODE_MODULES)
	$(call say,RUN,tests/e2e)
	$(Q)$(PYTEST) tests/e2e $(ARGS)

# The packages on booted machines. The tests pack them; what takes time is compiled here.
packages-test: all $(TOOLS)-ci
	@$(MAKE) LINK=static all
	$(call say,RUN,tests/e2e/packages)
	$(Q)$(PYTEST) tests/e2e/packages $(ARGS)

# Failovers of all kinds in a row, under load: nothing is lost, and nothing grows.
MINUTES ?= 10
soak: all
	$(Q)/usr/bin/python3 tests/e2e/soak.py --minutes=$(MINUTES) $(ARGS)

# Before a release, as root: full durations with random seeds, more seeds of the simulator, longer
# fuzzing, the soak, hundreds of failovers (ARGS goes to these), and upgrades on booted machines.
long:
	$(STEP) $(MAKE) ci-deps
	$(STEP) packaging/install_deps <(printf '%s\n' g++-aarch64-linux-gnu default-jre-headless)
	$(STEP) packaging/unpack <(echo qemu-user-static qemu-aarch64-static) $(dir $(TOOLS))
	$(STEP) $(MAKE) test-programs
	$(STEP) $(MAKE) e2e ARGS='--full -m scaled'
	$(STEP) $(MAKE) sim
	$(STEP) env TANDEMQ_CONFIG_SEEDS=10000 $(B)/unit_tests -sf='*config_model_test*'
	$(STEP) $(MAKE) fuzz T=120
	$(STEP) $(MAKE) soak ARGS=
	$(STEP) env $(WITH_TOOLS) /usr/bin/python3 tests/bench/failovers.py $(ARGS)
	$(STEP) env $(WITH_TOOLS) /usr/bin/python3 tests/bench/stalled_disk.py
	$(STEP) /usr/bin/python3 tests/bench/upgrades.py
	$(STEP) /usr/bin/python3 tests/bench/stop.py
	$(STEP) /usr/bin/python3 tests/bench/config_change.py
	$(STEP) /usr/bin/python3 tests/bench/scrub.py
	$(STEP) /usr/bin/python3 tests/bench/bookkeeping.py
	$(STEP) /usr/bin/python3 tests/bench/console_strangers.py
	$(STEP) /usr/bin/python3 tests/bench/sparkplug.py
	$(STEP) /usr/bin/python3 tests/bench/slow_line.py
	$(STEP) $(MAKE) bench ARGS=--hostile
	$(STEP) $(MAKE) bench ARGS=--replicated
	$(STEP) $(PYTEST) -n0 -s --full tests/e2e/long

# Compares with Debian's mosquitto, and writes docs/BENCHMARKS.md when asked to (ARGS=--help).
bench: all $(BENCH) $(TOOLS)
	$(Q)$(WITH_TOOLS) tests/bench/run $(ARGS)

# ---------------------------------------------------------------- form

FORMATTED = $(shell find $(wildcard src replication failover tests packaging) -name '*.[ch]pp')
format:
	$(Q)clang-format -i $(FORMATTED)

lint:
	$(call say,LINT,clang-format)
	$(Q)clang-format --dry-run -Werror $(FORMATTED)
	$(call say,LINT,cppcheck)
	$(Q)mkdir -p build/cppcheck
	$(Q)cppcheck -q -j$$(nproc) --cppcheck-build-dir=build/cppcheck --std=c++20 --language=c++ \
	  --enable=warning,performance,portability --inline-suppr --error-exitcode=1 \
	  --suppressions-list=tests/cppcheck.txt -Isrc -I. \
	  $(wildcard src replication failover)

# Eight seconds a file, so not a part of lint; FILES= chooses.
FILES = $(LIB_SOURCES) $(DAEMON_SOURCES) $(CTL_SOURCES) $(SINK_SOURCES)
clang-tidy:
	$(Q)printf '%s\n' $(FILES) | xargs -P$$(nproc) -I{} \
	  clang-tidy --quiet {} -- -std=c++20 $(CPPFLAGS)

# Regenerates what is derived from the code; tests compare the results with what is checked in.
docs: $(P)/tandemqd $(UNIT_TESTS)
	$(call say,DOCS,docs/MQTT.md)
	$(Q)TANDEMQ_WRITE_DOCS=1 $(UNIT_TESTS) --test-suite=generated -m
	$(call say,DOCS,etc/tandemq.conf docs/man/tandemq.conf.5)
	$(Q)mkdir -p docs/man
	$(Q)$(P)/tandemqd --print-config-sample > $(B)/tandemq.conf && mv $(B)/tandemq.conf etc/
	$(Q)$(P)/tandemqd --print-config-man > $(B)/tandemq.conf.5 && mv $(B)/tandemq.conf.5 docs/man/

# The web console, and the dashboard for Grafana. What this writes is checked in.
console: $(NODE_MODULES)
	$(call say,BUILD,src/console/built etc/grafana)
	$(Q)node src/console/build.mjs

# ---------------------------------------------------------------- install, clean

# As packages have it too. What the manual pages refer to lies in DOCDIR.
DOCDIR := $(PREFIX)/share/doc/tandemq
GUIDES := AUDIT BRIDGES CONFIGURATION CONSOLE DURABILITY FAILURES INSTALL JWT LISTENERS METRICS MIGRATION MQTT OPERATIONS REPLICATION SECURITY SINKS
PLACES := s|@PREFIX@|$(PREFIX)|g; s|@SYSCONFDIR@|$(SYSCONFDIR)|g; s|docs/\([A-Z]*\.md\)|$(DOCDIR)/\1|g
# The bill of materials and the licence notices of program $(1), for the package $(2). They are not
# below doc/, which minimal installations leave out.
define install_components
install -d $(DESTDIR)$(PREFIX)/share/$(2)
umask 022; $(COMPONENTS) sbom $(1) > $(DESTDIR)$(PREFIX)/share/$(2)/sbom.cdx.json
umask 022; $(COMPONENTS) notices $(1) > $(DESTDIR)$(PREFIX)/share/$(2)/third-party-notices.txt
endef
install: all
	$(if $(STATIC),$(call install_components,daemon,tandemq))
	$(INSTALL_PROGRAM) -Dm755 $(P)/tandemqd $(DESTDIR)$(PREFIX)/sbin/tandemqd
	$(INSTALL_PROGRAM) -Dm755 $(P)/tandemqctl $(DESTDIR)$(PREFIX)/bin/tandemqctl
	test -e $(DESTDIR)$(SYSCONFDIR)/tandemq/tandemq.conf || \
	  install -Dm644 packaging/tandemq.conf -t $(DESTDIR)$(SYSCONFDIR)/tandemq
	install -d $(addprefix $(DESTDIR),$(SYSCONFDIR)/tandemq/conf.d $(UNITDIR) \
	  $(PREFIX)/share/man/man1 $(PREFIX)/share/man/man5 $(PREFIX)/share/man/man8)
	install -Dm644 packaging/tandemq.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/tandemq.conf
	install -Dm644 packaging/tandemq.tmpfiles $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/tandemq.conf
	install -Dm644 packaging/completion.bash \
	  $(DESTDIR)$(PREFIX)/share/bash-completion/completions/tandemqctl
	install -Dm644 packaging/completion.zsh $(DESTDIR)$(ZSHDIR)/_tandemqctl
	install -Dm644 $(GUIDES:%=docs/%.md) -t $(DESTDIR)$(DOCDIR)
	install -Dm644 docs/guides/*.md -t $(DESTDIR)$(DOCDIR)/guides
	install -Dm644 etc/prometheus/* -t $(DESTDIR)$(PREFIX)/share/tandemq/prometheus
	install -Dm644 etc/grafana/* -t $(DESTDIR)$(PREFIX)/share/tandemq/grafana
	sed '$(PLACES)' etc/tandemq.conf > $(DESTDIR)$(DOCDIR)/tandemq.conf.example
	for unit in $(filter-out %-sink-postgresql.service,$(wildcard systemd/*)); do \
	  sed '$(PLACES)' $$unit > $(DESTDIR)$(UNITDIR)/$${unit##*/}; done
	for page in $(filter-out %-sink-postgresql.8,$(wildcard docs/man/*.[158])); do \
	  sed '$(PLACES)' $$page > $(DESTDIR)$(PREFIX)/share/man/man$${page##*.}/$${page##*/}; done

# The package tandemq-sink-postgresql.
install-sink-postgresql: $(SINK)
	$(if $(STATIC),$(call install_components,sink,tandemq-sink-postgresql))
	$(INSTALL_PROGRAM) -Dm755 $< $(DESTDIR)$(PREFIX)/sbin/tandemq-sink-postgresql
	test -e $(DESTDIR)$(SYSCONFDIR)/tandemq/sink-postgresql.conf || \
	  install -Dm644 packaging/sink-postgresql.conf -t $(DESTDIR)$(SYSCONFDIR)/tandemq
	install -Dm644 packaging/tandemq-sink-postgresql.sysusers \
	  $(DESTDIR)$(PREFIX)/lib/sysusers.d/tandemq-sink-postgresql.conf
	install -d $(DESTDIR)$(UNITDIR) $(DESTDIR)$(PREFIX)/share/man/man8
	sed '$(PLACES)' systemd/tandemq-sink-postgresql.service \
	  > $(DESTDIR)$(UNITDIR)/tandemq-sink-postgresql.service
	sed '$(PLACES)' docs/man/tandemq-sink-postgresql.8 \
	  > $(DESTDIR)$(PREFIX)/share/man/man8/tandemq-sink-postgresql.8

# Packages run on all systems, so their programs are linked for that. The same commit gives the same
# packages. The `make install` that the packaging tools call starts afresh, on all processors.
VERSION ?= $(shell sed -n 's/.*kVersion = "\(.*\)".*/\1/p' src/base/version.hpp)
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2> /dev/null || stat -c %Y CHANGELOG.md)
packaged = $(Q)export SOURCE_DATE_EPOCH=$(SOURCE_DATE_EPOCH); unset MAKEFLAGS MAKELEVEL; \
           { $(1); } > build/$@.log 2>&1 || { cat build/$@.log; exit 1; }

# `debian` has to be at the top of a directory, so it gets one of its own.
deb:
	@$(MAKE) LINK=static all
	$(call say,DEB,build/deb)
	$(Q)rm -rf build/deb && mkdir -p build/deb/tandemq && cp -r packaging/debian build/deb/tandemq
	$(Q)packaging/changelog $(VERSION) $(SOURCE_DATE_EPOCH) > build/deb/tandemq/debian/changelog
	$(call packaged,cd build/deb/tandemq && dpkg-buildpackage --build=binary --no-sign \
	  $(ARCH:%=--host-arch=%))
rpm:
	@$(MAKE) LINK=static all
	$(call say,RPM,build/rpm)
	$(Q)rm -rf build/rpm
	$(call packaged,rpmbuild -bb --define '_topdir $(CURDIR)/build/rpm' --define '_rpmdir %{_topdir}' \
	  --define 'version $(VERSION)' packaging/rpm/tandemq.spec)

# Adds the packages to a directory that apt and dnf install from, signed with a key that gpg has.
REPO ?= build/repo
repo:
	@test -n '$(KEY)' || { echo 'make repo needs KEY=, the name of a key of gpg'; exit 1; }
	@$(MAKE) deb
	@$(MAKE) rpm
	$(call say,REPO,$(REPO))
	$(call packaged,packaging/repo '$(REPO)' '$(KEY)')

clean:
	rm -rf build

help:
	@sed -n 's/^  //p' <<<"$$HELP"
define HELP
  make            tandemqd, tandemqctl and tandemq-sink-postgresql in build/release
  make LINK=static  the same for all systems, in build/static; with ARCH=arm64 in build/arm64
  make deps       install the packages that building and running need
  make dev-deps   install those of `make test`, too, and unpack its servers into build/tools
  make ci-deps    the same for lint, sanitizers, fuzzers and packages
  make run        a pair on ports 1883 and 1884 with its data in ./run; NODES=1 runs a single
                  broker, RUN_PORT=n chooses other ports
  make test       the first tier: dev-deps, build, check, monitoring-test, e2e
  .ci/run         the second: make test, packages-test, analysis
  make analysis   after ci-deps: asan, tsan, fuzz-corpora, model and lint, side by side
  make long       the third, as root: full durations, fuzzing, soak, hundreds of failovers
  make check      the rules for this code base and the unit tests; ARGS=-tc='pattern*' chooses
  make asan       the unit tests under AddressSanitizer and UndefinedBehaviorSanitizer
  make tsan       the unit tests of code with threads, under ThreadSanitizer
  make monitoring-test  the alerts, played by promtool
  make sim        two nodes in the simulator: RUNS=n seeds, or the story of SEED=n
  make model      spin proves the model of the takeover, and what bad orders end in
  make fuzz T=60  each fuzzer for T seconds
  make fuzz-corpora  each fuzzer on its seeds in tests/fuzz/corpus, once
  make e2e        real daemons and real clients; ARGS=... goes to pytest
  make packages-test  the deb and the rpm, on booted machines
  make demo       the primary of a pair is killed under load, and what came of it
  make soak       failovers in a row under load for MINUTES=n
  make bench      load on this broker and on mosquitto; ARGS=... goes to the comparison
  make format     let clang-format lay out the sources
  make lint       is the layout right, and what does cppcheck say
  make clang-tidy what clang-tidy says, in minutes; FILES=... chooses
  make compile_commands.json  for editors and clangd
  make docs       regenerate docs/MQTT.md, etc/tandemq.conf and its manual page
  make console    the web page and the board for Grafana, after a change in src/console
  make install    PREFIX=/usr/local DESTDIR=
  make install-sink-postgresql  the same for the program that writes to PostgreSQL
  make deb        the Debian packages, in build/deb; ARCH=arm64 for ARM
  make rpm        the same for RHEL, in build/rpm
  make repo KEY=  both in a signed directory for apt and dnf; REPO=build/repo
  make clean      remove build/
endef
export HELP
