# Installs the programs, and builds the packages.

# Each of these is a package of its own, tandemq-NAME.
SINKS := kafka sink-postgresql
.PHONY: install $(SINKS:%=install-%) deb rpm repo image image-files release

# The documents keep their layout in DOCDIR, so that their relative links work. The manual pages
# refer to them there, and may write a hyphen as \-.
DOCUMENTS = $(shell cd docs && find * -regex '.*\.\(json\|md\|png\|svg\|tsv\)')
DOCDIR := $(PREFIX)/share/doc/tandemq
PLACES := s|@PREFIX@|$(PREFIX)|g; s|@SYSCONFDIR@|$(SYSCONFDIR)|g; \
          s|docs/openapi.json|$(DOCDIR)/openapi.json|g; s|docs/\([a-z0-9\\/-]*\.md\)|$(DOCDIR)/\1|g
# Installs the bill of materials and the licence notices of program $(1) for package $(2). They are
# not under doc/, which minimal installations leave out.
define install_components
install -d $(DESTDIR)$(PREFIX)/share/$(2)
umask 022; $(COMPONENTS) sbom $(1) > $(DESTDIR)$(PREFIX)/share/$(2)/sbom.cdx.json
umask 022; $(COMPONENTS) notices $(1) > $(DESTDIR)$(PREFIX)/share/$(2)/third-party-notices.txt
endef
install: broker
	$(if $(STATIC),$(call install_components,daemon,tandemq))
	$(INSTALL_PROGRAM) -Dm755 $(P)/tandemqd $(DESTDIR)$(PREFIX)/sbin/tandemqd
	$(INSTALL_PROGRAM) -Dm755 $(P)/tandemqctl $(DESTDIR)$(PREFIX)/bin/tandemqctl
	install -Dm755 packaging/cloud/* -t $(DESTDIR)$(PREFIX)/libexec/tandemq
	test -e $(DESTDIR)$(SYSCONFDIR)/tandemq/tandemq.conf || \
	  install -Dm644 packaging/tandemq.conf -t $(DESTDIR)$(SYSCONFDIR)/tandemq
	install -d $(addprefix $(DESTDIR),$(SYSCONFDIR)/tandemq/conf.d $(UNITDIR) \
	  $(PREFIX)/share/man/man1 $(PREFIX)/share/man/man5 $(PREFIX)/share/man/man8)
	install -Dm644 packaging/tandemq.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/tandemq.conf
	install -Dm644 packaging/tandemq.tmpfiles $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/tandemq.conf
	install -Dm644 packaging/completion.bash \
	  $(DESTDIR)$(PREFIX)/share/bash-completion/completions/tandemqctl
	install -Dm644 packaging/completion.zsh $(DESTDIR)$(ZSHDIR)/_tandemqctl
	for file in $(DOCUMENTS); do install -Dm644 docs/$$file $(DESTDIR)$(DOCDIR)/$$file; done
	install -Dm644 etc/prometheus/* -t $(DESTDIR)$(PREFIX)/share/tandemq/prometheus
	install -Dm644 etc/grafana/* -t $(DESTDIR)$(PREFIX)/share/tandemq/grafana
	sed '$(PLACES)' etc/tandemq.conf > $(DESTDIR)$(DOCDIR)/tandemq.conf.example
	for unit in $(filter-out $(SINKS:%=systemd/tandemq-%.service),$(wildcard systemd/*)); do \
	  sed '$(PLACES)' $$unit > $(DESTDIR)$(UNITDIR)/$${unit##*/}; done
	for page in $(filter-out $(SINKS:%=docs/man/tandemq-%.8),$(wildcard docs/man/*.[158])); do \
	  sed '$(PLACES)' $$page > $(DESTDIR)$(PREFIX)/share/man/man$${page##*.}/$${page##*/}; done

# install-NAME installs the content of the package tandemq-NAME.
install-sink-postgresql: $(SINK)
install-kafka: $(KAFKA_SINK)
$(SINKS:%=install-%): install-%:
	$(if $(STATIC),$(call install_components,$(*:sink-postgresql=sink),tandemq-$*))
	$(INSTALL_PROGRAM) -Dm755 $(P)/tandemq-$* -t $(DESTDIR)$(PREFIX)/sbin
	test -e $(DESTDIR)$(SYSCONFDIR)/tandemq/$*.conf || \
	  install -Dm644 packaging/$*.conf -t $(DESTDIR)$(SYSCONFDIR)/tandemq
	install -Dm644 packaging/tandemq-sink.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/tandemq-$*.conf
	install -d $(DESTDIR)$(UNITDIR) $(DESTDIR)$(PREFIX)/share/man/man8
	sed '$(PLACES)' systemd/tandemq-$*.service > $(DESTDIR)$(UNITDIR)/tandemq-$*.service
	sed '$(PLACES)' docs/man/tandemq-$*.8 > $(DESTDIR)$(PREFIX)/share/man/man8/tandemq-$*.8

# The packages are linked with LINK=static, and are reproducible: one commit gives the same bytes.
# MAKEFLAGS is unset, so that the packaging tools run their own `make install` on all processors.
VERSION ?= $(shell sed -n 's/.*kVersion = "\(.*\)".*/\1/p' src/base/version.hpp)
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2> /dev/null || stat -c %Y CHANGELOG.md)
packaged = $(Q)export SOURCE_DATE_EPOCH=$(SOURCE_DATE_EPOCH); unset MAKEFLAGS MAKELEVEL; \
           { $(1); } > build/$@.log 2>&1 || { cat build/$@.log; exit 1; }

# dpkg-buildpackage expects `debian` at the top level, so it is copied to a directory of its own.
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

# Builds the container images, without a container runtime. LOAD names a command, such as docker or
# podman, into which they are then loaded. The Debian packages that the images take libraries from are
# downloaded again after this machine's packages have changed, and so is the source of librdkafka.
IMAGE_ARCH = $(or $(ARCH),$(shell dpkg --print-architecture 2> /dev/null))
IMAGE_PACKAGES = $(addsuffix -$(IMAGE_ARCH),build/image/debian build/image/librdkafka)
image:
	@$(MAKE) LINK=static image-files
	$(Q)$(if $(LOAD),for file in build/image/*_$(IMAGE_ARCH).tar; do $(LOAD) load < $$file; done)
build/image/debian-%: packaging/image/download $(wildcard /var/lib/dpkg/status)
	$(call say,APT,$@)
	$(Q)$< $* $@ && touch $@
build/image/librdkafka-%: packaging/image/librdkafka packaging/fetch_sources \
                          $(wildcard /var/lib/dpkg/status) | $(SYSROOT)
	$(call say,CC,$@)
	$(Q)CC='$(CCACHE) $(if $(SYSROOT),$(COMPILER:g++=gcc) --sysroot=$(CURDIR)/$(SYSROOT),gcc)' \
	  $< $* $@ && touch $@
image-files: $(DAEMON) $(CTL) $(KAFKA_SINK) $(IMAGE_PACKAGES)
	$(Q)$(COMPONENTS_ENVIRONMENT) SOURCE_DATE_EPOCH=$(SOURCE_DATE_EPOCH) \
	  packaging/image/build $(P) $(IMAGE_PACKAGES) build/image

# Adds the packages to a repository for apt and dnf, and signs it with the gpg key KEY.
REPO ?= build/repo
repo:
	@test -n '$(KEY)' || { echo 'make repo needs KEY=, the name of a key of gpg'; exit 1; }
	@$(MAKE) deb
	@$(MAKE) rpm
	$(call say,REPO,$(REPO))
	$(call packaged,packaging/repo '$(REPO)' '$(KEY)')

# Collects the files of a release in build/dist, and signs their checksums if KEY is set. A second
# run with ARCH=arm64 adds the Debian packages and the images for ARM.
release:
	@packaging/release check $(VERSION)
	@$(MAKE) deb
	$(if $(ARCH),,@$(MAKE) rpm)
	@$(MAKE) image
	$(call say,DIST,build/dist)
	$(Q)packaging/release collect $(VERSION) $(IMAGE_ARCH) '$(KEY)'
