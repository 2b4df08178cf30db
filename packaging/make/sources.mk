# Finds the sources, groups them into compile units, and names the objects and programs.

sources_in = $(if $(wildcard $(1)),$(shell find $(wildcard $(1)) -name '*.cpp' | LC_ALL=C sort))
objects_of = $(patsubst %.cpp,$(B)/obj/%.o,$(1))

# Everything but main() goes into the libraries, so that tests can reach it.
LIB_SOURCES := $(filter-out %/main.cpp,$(call sources_in,src replication failover))
DAEMON_SOURCES := $(wildcard src/daemon/main.cpp)
CTL_SOURCES := $(wildcard src/cli/main.cpp)
SINK_SOURCES := $(wildcard src/sink/postgresql/main.cpp)
KAFKA_SOURCES := $(wildcard src/sink/kafka/main.cpp)
MAIN_SOURCES := $(DAEMON_SOURCES) $(CTL_SOURCES) $(SINK_SOURCES) $(KAFKA_SOURCES)
UNIT_SOURCES := $(filter-out tests/e2e/% tests/bench/% tests/fuzz/%,$(call sources_in,tests))
ifeq ($(FLAVOUR),tsan)
  UNIT_SOURCES := $(filter-out %_test.cpp tests/sim/%,$(UNIT_SOURCES)) \
                  $(or $(shell tests/with_threads),$(error tests/with_threads lists no test))
endif
BENCH_SOURCES := $(filter-out %/instructions.cpp,$(call sources_in,tests/bench))
COUNTED_SOURCES := tests/bench/instructions.cpp tests/bench/packets.cpp
FUZZ_SOURCES := $(call sources_in,tests/fuzz)
FUZZERS := $(patsubst tests/fuzz/%.cpp,%,$(filter %_fuzz.cpp,$(FUZZ_SOURCES)))
# The test support code that the fuzzers include.
SHARED_SOURCES := $(sort $(wildcard $(shell sed -n 's|^.include "\(tests/.*\)\.hpp"|\1.cpp|p' \
                    tests/fuzz/*.?pp)))

# A list of UNIT:SOURCE words; see units.txt and assign_units.awk.
EDITED := $(if $(wildcard .git),$(shell git --no-optional-locks status --porcelain -uall -- '*.cpp' \
            2> /dev/null))
UNITED := $(LIB_SOURCES) $(filter-out tests/unit/main.cpp,$(UNIT_SOURCES))
UNIT_MEMBERS := $(shell printf '%s\n' $(UNITED) | awk -f packaging/make/assign_units.awk \
                  -v unity=$(UNITY) -v edited='$(filter $(UNITED),$(EDITED))' packaging/make/units.txt -)
LEFT_OUT := $(filter-out $(subst :, ,$(UNIT_MEMBERS)),$(UNITED))
$(if $(LEFT_OUT),$(error Add the directory of $(LEFT_OUT) to packaging/make/units.txt))
unit_sources = $(patsubst $(1):%,%,$(filter $(1):%,$(UNIT_MEMBERS)))
# Returns the objects of the units whose sources match the regular expression $(1), slowest first.
unit_objects = $(shell printf '%s\n' $(UNIT_MEMBERS) | \
                 awk -F: '$$2 ~ "^($(1))/" && !seen[$$1]++ { print "$(B)/unity/" $$1 ".o" }')

SINK_OBJECTS := $(call unit_objects,src/sink)
# The files of the web console are embedded in the daemon.
CONSOLE_FILES := $(B)/obj/src/admin/http/console_files.o
LIB_OBJECTS := $(filter-out $(SINK_OBJECTS),$(call unit_objects,src|replication|failover)) \
               $(CONSOLE_FILES)
TEST_OBJECTS := $(call unit_objects,tests) $(call objects_of,tests/unit/main.cpp)

SINK_LIB := $(B)/libsink.a
LIB := $(B)/libtandemq.a
DAEMON := $(if $(DAEMON_SOURCES),$(P)/tandemqd)
CTL := $(if $(CTL_SOURCES),$(P)/tandemqctl)
SINK := $(if $(SINK_SOURCES),$(P)/tandemq-sink-postgresql)
KAFKA_SINK := $(if $(KAFKA_SOURCES),$(P)/tandemq-kafka)
UNIT_TESTS := $(P)/unit_tests
BENCH := $(if $(BENCH_SOURCES),$(P)/tandemq_bench)
