# Builds, tests and packages tandemq. `make help` lists the targets and the common options.
# This file holds the options, the table of contents and the help; the rules are in packaging/make.

FLAVOUR ?= $(or $(ARCH),release)
DEBUG ?= -g1
LINK ?= shared
UNITY ?= 1
V ?= 0
WERROR ?= 0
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
# One job for each processor, as far as the memory allows: a large unit takes up to 3 GB.
JOBS ?= $(shell awk -v most=$$(nproc) '/^MemTotal/ { fit = int($$2 / 3e6); \
          print (fit < 1 ? 1 : fit < most ? fit : most) }' /proc/meminfo)
# These goals run several tests at once, so their output is grouped by target.
MAKEFLAGS += --no-print-directory -j$(JOBS) \
             $(if $(filter analysis fuzz fuzz-corpora,$(MAKECMDGOALS)),--output-sync=target)
endif
# Recipes start with $(Q), and print a short line with $(call say,TAG,TEXT). V=1 shows the commands.
Q := $(if $(filter 1,$(V)),,@)
say = $(if $(filter 1,$(V)),,@printf '%-5s %s\n' '$(1)' "$(2)")

# $(,) is a literal comma in the arguments of a function.
, := ,
# Returns $(1) as one word for the shell.
quote = '$(subst ','\'',$(1))'

ifneq ($(and $(filter 0,$(MAKELEVEL)),$(word 2,$(MAKECMDGOALS))),)
# Several goals are made in turn. Side by side, those of `make deb rpm` would write the same files.
.NOTPARALLEL:
.PHONY: $(MAKECMDGOALS)
$(sort $(MAKECMDGOALS)):
	@$(MAKE) $@
else

# The order matters: each part uses variables of the parts above it.
include packaging/make/flavours.mk  # the compiler, flags and libraries of each FLAVOUR and LINK
include packaging/make/sources.mk   # the lists of sources, and their compile units
include packaging/make/compile.mk   # sources to objects; compile_commands.json
include packaging/make/link.mk      # all: objects to libraries and programs
include packaging/make/setup.mk     # deps, dev-deps, ci-deps, run, demo
include packaging/make/test.mk      # test, check, e2e, the sanitizers, the fuzzers, soak, bench
include packaging/make/long.mk      # long: the tests before a release, in parts
include packaging/make/lint.mk      # format, lint, and the generated files: docs, site, console
include packaging/make/install.mk   # install, deb, rpm, image, repo, release

.PHONY: clean help
clean:
	rm -rf build

help:
	@sed 's/^  //' <<<"$$HELP"
endif

define HELP
  Build
    make                   build the broker, tandemqctl and the sinks in build/release
    make broker            build only tandemqd and tandemqctl
    make LINK=static       build portable programs in build/static (ARCH=arm64: in build/arm64)
    make deps              install the packages needed to build and run
    make dev-deps          also install what `make test` needs, and unpack its servers
    make ci-deps           also install what test-all, lint, sanitizers and packaging need
    make clean             remove build/

  Try it
    make run               start a pair on ports 1883 and 1884, with its data in ./run
                           (NODES=1: a single broker; RUN_PORT=n: other ports;
                           DEVICES=0: no simulated devices)
    make demo              kill the primary of a pair under load, and report what happened

  Test tiers
    make test              before you push: the unit and end-to-end tests that fit in 5 minutes
    make test-all          all of them, with a browser and the large servers (TIER=rest: only
                           those that `make test` omits)
    .ci/run                in CI: test, test-all, instructions, packages-test, analysis
    make long              before a release, as root: all parts in turn, for some hours
    make long PART=name    one of the parts that docs/internals/release.md lists

  Single tests
    make check             run the style rules and the unit tests (ARGS=-tc='pattern*')
    make e2e               test real daemons with real clients (ARGS goes to pytest;
                           KAFKA=HOST:PORT: a real Kafka in place of the stand-in)
    make packages-test     test the deb and the rpm on booted machines, and the images
    make helm-test         install and upgrade the chart in a real Kubernetes (needs micromamba)
    make monitoring-test   test the Prometheus alerts with promtool
    make sim               simulate a pair with RUNS=n seeds, or trace the run of SEED=n
    make analysis          run asan, tsan, fuzz-corpora, model, lint and site (needs ci-deps)
    make asan              run the unit tests under AddressSanitizer and UBSan
    make tsan              run the unit tests of threaded code under ThreadSanitizer
    make model             verify the failover model with spin
    make fuzz T=60         run each fuzzer for T seconds
    make fuzz-corpora      run each fuzzer once over its seeds in tests/fuzz/corpus
    make soak              as root: a plant with a fault each minute, for MINUTES=60
    make bench             compare this broker with Mosquitto under load (ARGS=--help)
    make instructions      compare the instructions for each message with the recorded figures
                           (needs ci-deps; ARGS=--record writes new figures)

  Style and generated files
    make format            format the sources with clang-format
    make lint              check the formatting, and run cppcheck
    make clang-tidy        run clang-tidy, which takes minutes (FILES=... selects files)
    make docs              regenerate the reference pages, docs/openapi.json, etc/tandemq.conf and
                           the manual pages
    make site              check the documentation, and build it in build/site (needs ci-deps)
    make console           rebuild the web console and the Grafana dashboard
    make compile_commands.json    write the compilation database for editors and clangd

  Install and package
    make install           install the broker and tandemqctl (PREFIX=/usr/local, DESTDIR=)
    make install-sink-postgresql  install the PostgreSQL sink
    make install-kafka     install tandemq-kafka, which carries messages to and from Kafka
    make deb               build the Debian packages in build/deb (ARCH=arm64 for ARM)
    make rpm               build the RHEL packages in build/rpm
    make repo KEY=name     add both to a signed repository for apt and dnf (REPO=build/repo)
    make image             build the container images in build/image (ARCH=arm64 for ARM;
                           LOAD=docker or LOAD=podman also loads them)
    make release           put the packages, images, chart, sources, SBOMs and checksums in
                           build/dist (ARCH=arm64 adds ARM; KEY=name signs the checksums)

  Options
    V=1                    print the full commands
    FLAVOUR=name           build in build/name: release, asan, tsan, fuzz or arm64
    CXX, CPPFLAGS, CXXFLAGS, LDFLAGS, PKG_CONFIG    choose the compiler, and add flags
    WERROR=1               treat compiler warnings as errors
    JOBS=n                 run n compilers at once
    UNITY=0                compile each source separately, without a precompiled header
endef
export HELP
