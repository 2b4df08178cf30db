# Compiles sources and units into objects.

.PHONY: FORCE

# Unpacks the arm64 libraries into a sysroot, without installing them.
# Debian 12's libcrypt.so is an absolute link. If it dangled, the linker would take libcrypt.a.
build/arm64/root: packaging/deps.txt packaging/sink_deps.txt
	$(call say,ROOT,$@)
	$(Q)rm -rf $@.new && mkdir -p $(@D)
	$(Q)mmdebstrap --quiet --variant=extract --architectures=arm64 \
	  --include=$$(grep -ho '^[^ ]*-dev' $^ | paste -sd,) \
	  $$(. /etc/os-release && echo $$VERSION_CODENAME) $@.new
	$(Q)for link in $$(find $@.new -name libcrypt.so -lname '/*'); do \
	  ln -sfr $@.new$$(readlink $$link) $$link; done
	$(Q)rm -rf $@ && mv $@.new $@ && touch $@

# $(call update,COMMAND) writes the output of COMMAND to the target, but only if it has changed.
# That way, new flags or a new list of sources rebuild exactly what depends on them.
update = @mkdir -p $(@D); text=$$($(1)); [[ -e $@ && $$(< $@) = "$$text" ]] || cat > $@ <<< "$$text"
# `make install` accepts the flags of the last build, because sudo and packaging tools change them.
CHECK_FLAGS := $(if $(filter install%,$(MAKECMDGOALS)),,FORCE)
# The flags leave out ccache and -Werror, which do not affect the objects. Because this target
# waits for the text of every unit, the compilers start in the order of units.txt.
UNIT_OBJECTS := $(filter $(B)/unity/%,$(LIB_OBJECTS) $(SINK_OBJECTS) $(TEST_OBJECTS))
$(B)/compile.flags: $(CHECK_FLAGS) | $(SYSROOT) $(UNIT_OBJECTS:.o=.cpp)
	$(call update,echo $(COMPILER) $(call compile_flags,$(FLAGS_hot) $(FLAGS_cold) $(FLAGS_test)))
$(P)/link.flags: $(CHECK_FLAGS) | $(B)/compile.flags
	$(call update,echo $(LINK_FLAGS) $(LIBS))
build/%.sources: FORCE | $(B)/compile.flags
	$(call update,echo $(SOURCES))
$(B)/lib.sources: SOURCES = $(LIB_OBJECTS) $(SINK_OBJECTS)
$(B)/shared.sources: SOURCES = $(SHARED_SOURCES)
$(P)/unit.sources: SOURCES = $(TEST_OBJECTS)
$(P)/bench.sources: SOURCES = $(BENCH_SOURCES)
$(P)/debian.sources: SOURCES = $(COMPILED)

# Returns the place of the target among the objects $(1), such as "[3/11]", if it is one of them.
place_in = $(shell printf '%s\n' $(1) | awk '$$0 == "$@" { print "[" NR "/$(words $(1))] " }')
PLACE = $(or $(call place_in,$(filter $(B)/unity/%,$(LIB_OBJECTS))),$(call place_in,$(SINK_OBJECTS)),\
             $(call place_in,$(filter $(B)/unity/%,$(TEST_OBJECTS))))

$(CONSOLE_FILES): src/admin/http/console_files.S $(wildcard src/admin/console/built/*) \
                  $(B)/compile.flags
	@mkdir -p $(@D)
	$(call say,AS,$<)
	$(Q)$(COMPILER) $(if $(SYSROOT),--sysroot=$(CURDIR)/$(SYSROOT)) $(CPPFLAGS) $(CXXFLAGS) -c $< -o $@

# The sanitizer builds use a precompiled header for the tests. It gains too little for the library,
# or with g++.
ifneq ($(and $(filter asan tsan,$(FLAVOUR)),$(filter 1,$(UNITY))),)
PCH_USERS := $(filter-out $(OPTIMISED:%=$(B)/unity/%),$(TEST_OBJECTS)) \
             $(call objects_of,$(FUZZ_SOURCES))
PCH_FLAGS := -fpch-instantiate-templates -Xclang -fno-pch-timestamp
$(PCH_USERS): PCH = $(PCH_FLAGS) -include $(B)/precompiled.h
$(PCH_USERS): tests/unit/precompiled.h | $(B)/precompiled.h.gch
endif
$(B)/precompiled.h: tests/unit/precompiled.h
	@mkdir -p $(@D) && cp $< $@
# Upgrading a system package may change the precompiled headers.
$(B)/precompiled.h.gch: $(B)/precompiled.h $(B)/compile.flags $(wildcard /var/lib/dpkg/status)
	$(call say,PCH,$@)
	$(Q)$(COMPILER) $(call compile_flags) $(PCH_FLAGS) -x c++-header $< -o $@
	$(Q)$(COMPILER) $(call compile_flags) -E -P -x c++ $< | sha256sum > $@.sum

# Huge pages and less frequent garbage collection in g++ save a tenth of the compile time.
compile = $(Q)GLIBC_TUNABLES=glibc.malloc.hugetlb=1 packaging/make/progress $* $(CCACHE) $(COMPILER) \
            $(if $(IS_GCC),--param=ggc-min-heapsize=524288) $(if $(filter 1,$(WERROR)),-Werror) \
            $(call compile_flags,$(1) $(PCH)) -MD -MP -c $< -o $@
$(B)/obj/%.o: %.cpp $(B)/compile.flags
	@mkdir -p $(@D)
	$(call say,CXX,$<)
	$(call compile,$(if $(filter tests/unit/main,$*),$(FLAGS_test)))

# A unit wraps each test in a namespace of its own, so that names in different tests cannot collide.
# The headers come first, to keep them outside these namespaces. The support code comes last, so
# that the tests cannot see its local names.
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
	$(call update,$(call $(if $(filter test/%,$*),test_unit,includes),$(call unit_sources,$*)))
$(B)/unity/%.o: $(B)/unity/%.cpp $(B)/compile.flags
	$(call say,CXX,$(PLACE)$*)
	$(call compile,$(FLAGS_$(firstword $(subst /, ,$*))) $(if $(filter $(OPTIMISED),$*),-O1) \
	  $(if $(filter $@,$(SINK_OBJECTS)),$(SINK_CPPFLAGS)))

-include $(patsubst %.o,%.d,$(LIB_OBJECTS) $(SINK_OBJECTS) $(TEST_OBJECTS) $(filter %.o,$(STATIC)) \
           $(call objects_of,$(MAIN_SOURCES) $(sort $(BENCH_SOURCES) $(COUNTED_SOURCES)) \
             $(SHARED_SOURCES) $(FUZZ_SOURCES)))

# The compilation database for editors and clangd, with one entry for each source.
COMMAND_ENTRY = {"directory": "$(CURDIR)", "file": "&", \
                  "command": "$(COMPILER) $(subst ",\\",$(call compile_flags,$(SINK_CPPFLAGS))) -c &"}
compile_commands.json: FORCE
	$(Q)find src replication failover tests packaging -name '*.cpp' | LC_ALL=C sort | \
	  sed 's|.*|'$(call quote,$(COMMAND_ENTRY))'|; 1s/^/[/; $$!s/$$/,/; $$s/$$/]/' > $@
