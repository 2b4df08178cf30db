# Links the objects into libraries and programs.

.PHONY: all broker

all: broker $(SINK) $(KAFKA_SINK)
broker: $(LIB) $(DAEMON) $(CTL)

# The linker keeps the first copy of each inline function and template, so the best optimised
# objects must come first.
optimised_in = $(filter $(B)/unity/hot/%,$(1)) $(filter $(B)/unity/warm/%,$(1))
optimised_first = $(call optimised_in,$(1)) $(filter-out $(call optimised_in,$(1)),$(1))

# Thin archives refer to the objects instead of copying them. Only the objects in use are linked.
$(LIB): $(LIB_OBJECTS) $(B)/lib.sources
$(SINK_LIB): $(SINK_OBJECTS) $(B)/lib.sources
$(B)/libshared.a: $(call objects_of,$(SHARED_SOURCES)) $(B)/shared.sources
$(LIB) $(SINK_LIB) $(B)/libshared.a:
	$(call say,AR,$@)
	$(Q)rm -f $@ && $(AR) rcT $@ $(call optimised_first,$(filter %.o,$^))
$(P)/libdebian.a: packaging/static_libs packaging/fetch_sources $(P)/debian.sources | $(SYSROOT)
	$(call say,CXX,$@: $(COMPILED))
	$(Q)CXX='$(CCACHE) $(COMPILER)' AR='$(AR)' FLAGS=$(call quote,$(call compile_flags)) \
	  $< $@ $(COMPILED)

link = $(Q)$(COMPILER) $(LINK_FLAGS) $(call optimised_first,$(filter %.o,$^)) $(filter %.a,$^) \
         $(LIBS)

# Each program embeds a list of its third-party libraries. Upgrading a system package may change
# their versions.
COMPONENTS_ENVIRONMENT = LINK=$(LINK) COMPILER='$(COMPILER)' SYSROOT=$(SYSROOT) VERSION=$(VERSION)
COMPONENTS = $(COMPONENTS_ENVIRONMENT) packaging/components
$(P)/%.components.o: packaging/components packaging/components.tsv \
                     src/admin/console/package-lock.json \
                     $(wildcard /var/lib/dpkg/status) | $(B)/compile.flags
	@mkdir -p $(@D)
	$(Q)$(COMPONENTS) cpp $* | $(COMPILER) $(call compile_flags) -x c++ -c - -o $@

# A quiet broker wakes up with cold caches, and then waits for each page of its code. So the linker
# keeps the functions of the message path together, as with Chromium's order file. An outdated name
# in the list is ignored. Of the linkers, only GNU ld gets the script: gold and mold cannot read it.
$(B)/hot_functions.ld: packaging/make/hot_functions.txt | $(B)/compile.flags
	$(Q){ echo 'SECTIONS { .text.hot : {'; sed -n 's/^_Z.*/  *(.text.&)/p' $<; \
	  echo '} } INSERT BEFORE .text;'; } > $@
is_gnu_ld = $(shell $(COMPILER) $(LINK_FLAGS) -Wl,--version 2> /dev/null | grep '^GNU ld ')

$(P)/tandemqd: $(call objects_of,$(DAEMON_SOURCES)) $(P)/daemon.components.o \
               $(call optimised_in,$(LIB_OBJECTS)) $(LIB) $(STATIC) $(B)/hot_functions.ld \
               $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(ALLOCATOR) $(if $(is_gnu_ld),-T $(filter %.ld,$^)) -o $@
$(P)/tandemqctl: $(call objects_of,$(CTL_SOURCES)) $(P)/ctl.components.o $(LIB) $(STATIC) \
                 $(P)/link.flags
	$(call say,LINK,$@)
	$(link) -o $@
$(P)/tandemq-sink-postgresql: $(call objects_of,$(SINK_SOURCES)) $(P)/sink.components.o \
                              $(SINK_LIB) $(LIB) $(STATIC) $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(call link_flags,libpq) -o $@
$(P)/tandemq-kafka: $(call objects_of,$(KAFKA_SOURCES)) $(P)/kafka.components.o \
                    $(SINK_LIB) $(LIB) $(STATIC) $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(call link_flags,rdkafka) $(ALLOCATOR) -o $@
$(P)/unit_tests: $(LIB_OBJECTS) $(TEST_OBJECTS) $(SINK_OBJECTS) $(STATIC) $(P)/unit.sources \
                 $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(call link_flags,libpq rdkafka) -o $@
$(P)/tandemq_bench: $(call objects_of,$(BENCH_SOURCES)) $(LIB) $(STATIC) $(P)/bench.sources \
                 $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(ALLOCATOR) -o $@
# This has the daemon's copies of inline functions. Without debug information, valgrind starts sooner.
$(P)/tandemq_instructions: $(call objects_of,$(COUNTED_SOURCES)) $(call optimised_in,$(LIB_OBJECTS)) \
                           $(LIB) $(STATIC) $(P)/link.flags
	$(call say,LINK,$@)
	$(link) $(ALLOCATOR) -Wl,--strip-debug -o $@
# kafka_fuzz calls only pure code, but that shares a compile unit with the calls of librdkafka.
ifneq ($(filter asan fuzz,$(FLAVOUR)),)
$(FUZZERS:%=$(B)/%): $(B)/%: $(B)/obj/tests/fuzz/%.o $(B)/libshared.a $(SINK_LIB) $(LIB)
	$(call say,LINK,$@)
	$(link) $(if $(filter kafka_fuzz,$*),$(call link_flags,rdkafka)) -fsanitize=fuzzer -o $@
endif
