# Chooses the compiler, the flags and the libraries. Each flavour has its own build directory, B:
# build/release, build/asan, build/tsan, build/fuzz or build/arm64.
#
# CPPFLAGS, CXXFLAGS and LDFLAGS belong to the caller. They follow our own flags, and so override
# them. CXX chooses the compiler of the release flavour.

B := build/$(FLAVOUR)
# Sets _FORTIFY_SOURCE, unless the caller does. The macro must be defined in all objects or in none,
# because it changes the size of Asio's endpoints (findings/asio_endpoint_size.sh).
fortify = $(if $(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CXXFLAGS)),,\
            -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=$(1))
HARDENED := -fstack-protector-strong $(call fortify,2)
ASAN_AND_UBSAN := -fsanitize=address,undefined -fno-sanitize-recover=all
ifeq ($(FLAVOUR),release)
  COMPILER := $(CXX)
  # -g1 is enough for backtraces, including inlined functions. To inspect variables in a debugger,
  # use DEBUG=-g, which takes a fifth longer to compile.
  # All symbols are bound at the start, so the PLT would only add a jump to each call of a library.
  # A section for each function lets the linker order them; see link.mk.
  FLAVOUR_FLAGS := -O2 -fno-plt -ffunction-sections $(DEBUG) $(HARDENED)
else ifeq ($(FLAVOUR),tsan)
  # With a precompiled header, clang compiles this faster than g++.
  COMPILER := clang++
  # ThreadSanitizer does not understand Asio's fences. Asio's locks are enough without them.
  FLAVOUR_FLAGS := -O0 -g1 -fsanitize=thread -DASIO_DISABLE_FENCED_BLOCK
else ifeq ($(FLAVOUR),asan)
  COMPILER := clang++
  FLAVOUR_FLAGS := -O0 -g1 -fno-omit-frame-pointer $(ASAN_AND_UBSAN)
  # The unit tests spend most of their time here. Elsewhere, optimising costs more than it saves.
  OPTIMISED := hot/broker% hot/mqtt% warm/outbound% warm/storage% warm/simulator%
else ifeq ($(FLAVOUR),fuzz)
  COMPILER := clang++
  FLAVOUR_FLAGS := -O1 -g1 -fno-omit-frame-pointer $(ASAN_AND_UBSAN) -fsanitize=fuzzer-no-link
else ifeq ($(FLAVOUR),arm64)
  # Cross-compiles for ARM gateways. Needs the packages g++-aarch64-linux-gnu and mmdebstrap.
  COMPILER := aarch64-linux-gnu-g++
  AR := aarch64-linux-gnu-ar
  SYSROOT := $(B)/root
  FLAVOUR_FLAGS := -O2 $(DEBUG) $(HARDENED) --sysroot=$(CURDIR)/$(SYSROOT)
else
  $(error FLAVOUR is release, asan, tsan, fuzz or arm64, not '$(FLAVOUR)')
endif

SANITIZED := $(filter asan tsan fuzz,$(FLAVOUR))
IS_GCC := $(findstring Free Software Foundation,$(shell $(COMPILER) --version 2> /dev/null))

CCACHE := $(if $(findstring ccache,$(COMPILER)),,$(if $(shell command -v ccache),ccache))
# All clones share the cache. For a precompiled header NAME.gch, ccache hashes NAME.gch.sum.
export CCACHE_BASEDIR := $(CURDIR)
export CCACHE_SLOPPINESS := pch_defines,time_macros
export CCACHE_PCH_EXTSUM := true
# On a miss, ccache reads the compiler's dependency file instead of preprocessing the source again.
# That file must list the system headers too, hence -MD.
export CCACHE_DEPEND := true

# These return the flags for the libraries $(1). A library without a .pc file must be on the
# compiler's search path. Warnings in a library's headers are not ours to fix, hence -isystem.
PKG_CONFIG ?= pkg-config
include_flags = $(patsubst -I%,-isystem$(SYSROOT)%,$(sort $(filter -I% -D%,$(shell \
                  for name in $(1); do $(PKG_CONFIG) --cflags $$name 2> /dev/null || true; done))))
link_flags = $(shell for name in $(1); do \
               $(PKG_CONFIG) --libs $$name 2> /dev/null || echo -l$${name/#lib}; done)
LIBRARIES := libargon2 libcrypt rocksdb libssl libcrypto boost_program_options zlib \
             prometheus-cpp-core spdlog fmt sqlite3 libsystemd libxxhash
OWN_CPPFLAGS := -Isrc -I. -DASIO_STANDALONE -DASIO_SEPARATE_COMPILATION \
                $(call include_flags,$(LIBRARIES) asio libcurl nlohmann_json)
SINK_CPPFLAGS = $(call include_flags,libpq rdkafka)

# Debug information uses relative paths, so that every clone builds identical objects.
OWN_CXXFLAGS := -std=c++20 $(FLAVOUR_FLAGS) -pthread -ffile-prefix-map=$(CURDIR)=. \
                -Wall -Wextra -Wpedantic -Wconversion -Wshadow
# These warnings are false positives: g++ 12 reports overlaps in operator+ of strings (bug 105651),
# and g++ 14 assumes that every returned reference points into an argument.
OWN_CXXFLAGS += $(if $(IS_GCC),-Wno-restrict -Wno-dangling-reference)

# The flags for each kind of unit in units.txt.
FLAGS_avx2 = $(if $(filter x86_64-%,$(shell $(COMPILER) -dumpmachine)),-mavx2)
FLAGS_test := -O0 -DDOCTEST_CONFIG_SUPER_FAST_ASSERTS
ifeq ($(SANITIZED),)
  # g++ stops inlining early in a large unit. On the message path, higher limits save 6 % of the
  # instructions, whereas -O3 saves only 2 %.
  FLAGS_hot := $(if $(IS_GCC),$(addprefix --param=,inline-unit-growth=200 early-inlining-insns=14 \
                 max-inline-insns-auto=40 max-inline-insns-single=150))
  FLAGS_cold := -Og
  FLAGS_test += $(if $(filter -g1,$(DEBUG)),-g0) -fno-stack-protector $(call fortify,0)
else
  OWN_CPPFLAGS += -DTANDEMQ_SANITIZED
endif
# Returns all flags for compiling, with the additional flags $(1).
compile_flags = $(OWN_CPPFLAGS) $(OWN_CXXFLAGS) $(1) $(CPPFLAGS) $(CXXFLAGS)

LINK_FLAGS := $(FLAVOUR_FLAGS) -pthread -Wl,--as-needed,-z,now $(if $(SANITIZED),-fuse-ld=mold) \
              $(CXXFLAGS) $(LDFLAGS)

# P is the directory of the linked programs. LINK=static links the same objects for the packages.
# Those programs need only libraries that every system ships: glibc 2.34, OpenSSL 3, libxcrypt and
# libsystemd. libcurl is not linked in either mode: see src/outbound/curl_transfer.hpp.
ifeq ($(LINK),shared)
  P := $(B)
  LIBS := $(call link_flags,$(LIBRARIES))
  ALLOCATOR := $(if $(filter release,$(FLAVOUR)),-Wl$(,)--no-as-needed $(call link_flags,jemalloc))
else ifneq ($(and $(filter static,$(LINK)),$(filter release arm64,$(FLAVOUR))),)
  P := $(B:build/release=build/static)
  # libsystemd loads the system's lz4 and zstd, which must not bind to our static copies.
  LIBS := $(patsubst %,-l:lib%.a,argon2 rocksdb boost_program_options sqlite3 xxhash snappy lz4 zstd bz2 \
              z) -Wl,--exclude-libs,liblz4.a:libzstd.a \
            -lcrypt -lssl -lcrypto -lsystemd
  LINK_FLAGS += -static-libstdc++ -static-libgcc
  ALLOCATOR := -l:libjemalloc_pic.a
  STATIC := $(B)/obj/packaging/compat.o $(P)/libdebian.a
  # Debian ships these only as shared libraries, so we compile them from their source packages.
  COMPILED := $(shell dpkg-query -W -f '$${source:Package}=$${source:Version} ' \
                libfmt-dev libspdlog-dev prometheus-cpp-dev)
else
  $(error LINK is shared, or static with FLAVOUR=release or ARCH=arm64, not '$(LINK)')
endif
