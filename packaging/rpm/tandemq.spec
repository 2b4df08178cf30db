# For `make rpm`, which has built the programs and defines `version`.
Name: tandemq
Version: %{version}
Release: 1
Summary: MQTT broker that runs as a pair
%(packaging/components rpm daemon)
Recommends: keepalived
Suggests: curl, iproute, jq
Requires: systemd
# tandemqd loads libcurl at run time, so rpm does not see it. libcurl-minimal cannot send mail.
Requires: libcurl.so.4()(64bit)
Recommends: libcurl-full

# The symbols are in the Debian package.
%global debug_package %{nil}
%global __brp_compress %{nil}
%global _binary_payload w9.zstdio
%global _buildhost localhost
%global clamp_mtime_to_source_date_epoch 1
%global use_source_date_epoch_as_buildtime 1

%description
tandemq supports MQTT 3.1, 3.1.1 and 5.0. A primary writes sessions, queued
and retained messages to disk and streams them to a warm standby. When the
primary fails, the standby takes over its address and continues. No
acknowledged message is lost.

A node that was just installed serves this machine alone. Run tandemqctl pair
to make a pair.

%package -n tandemq-sink-postgresql
Summary: Writes messages of the MQTT broker tandemq to PostgreSQL
%(packaging/components rpm sink)
Requires: tandemq

%description -n tandemq-sink-postgresql
Each message becomes one row of a table, whichever of broker, database and this
program fails meanwhile.

Nothing runs after the installation: set the database in
/etc/tandemq/sink-postgresql.conf, then enable the service.

%package -n tandemq-kafka
Summary: Carries messages between the MQTT broker tandemq and Kafka
%(packaging/components rpm kafka)
Requires: tandemq
Suggests: cyrus-sasl-gssapi, krb5-workstation

%description -n tandemq-kafka
Each message crosses once, in either direction, even if the broker, Kafka or
this program fails meanwhile. TLS and the SASL mechanisms PLAIN and SCRAM need
no further package. GSSAPI needs the suggested packages for Kerberos.

Nothing runs after the installation: set the servers and topics in
/etc/tandemq/kafka.conf, then enable the service.

%install
make -C ../../.. install install-sink-postgresql install-kafka LINK=static \
  DESTDIR=%{buildroot} PREFIX=/usr
install -Dm644 ../../../packaging/rpm/tandemq.preset \
  %{buildroot}/usr/lib/systemd/system-preset/50-tandemq.preset
install -Dm644 ../../../packaging/rpm/tandemq.cil -t %{buildroot}/usr/share/selinux/packages
install -Dm644 ../../../packaging/rpm/tandemq*.xml -t %{buildroot}/usr/lib/firewalld/services
gzip --best --no-name %{buildroot}/usr/share/man/*/*

%files
%dir /etc/tandemq
%dir /etc/tandemq/conf.d
%config(noreplace) /etc/tandemq/tandemq.conf
/usr/bin/tandemqctl
/usr/sbin/tandemqd
/usr/libexec/tandemq
/usr/lib/systemd/system/tandemq.service
/usr/lib/systemd/system/tandemq-backup.service
/usr/lib/systemd/system/tandemq-backup.timer
/usr/lib/systemd/system/tandemq-doctor.service
/usr/lib/systemd/system/tandemq-doctor.timer
/usr/lib/systemd/system/tandemq-pull.path
/usr/lib/systemd/system/tandemq-pull.service
/usr/lib/systemd/system/tandemq-renew.service
/usr/lib/systemd/system/tandemq-renew.timer
/usr/lib/systemd/system/tandemq-vip.service
/usr/lib/systemd/system/tandemq-vip-restart.path
/usr/lib/systemd/system/tandemq-vip-restart.service
/usr/lib/systemd/system/tandemq-witness-change.path
/usr/lib/systemd/system/tandemq-witness-change.service
/usr/lib/systemd/system-preset/50-tandemq.preset
/usr/lib/firewalld/services/tandemq*.xml
/usr/lib/sysusers.d/tandemq.conf
/usr/lib/tmpfiles.d/tandemq.conf
/usr/share/bash-completion/completions/tandemqctl
/usr/share/zsh/site-functions/_tandemqctl
/usr/share/selinux/packages/tandemq.cil
%doc /usr/share/doc/tandemq
/usr/share/tandemq
/usr/share/man/man?/tandemq*
%exclude /usr/share/man/man8/tandemq-kafka.8.gz
%exclude /usr/share/man/man8/tandemq-sink-postgresql.8.gz

%files -n tandemq-sink-postgresql
%config(noreplace) /etc/tandemq/sink-postgresql.conf
/usr/sbin/tandemq-sink-postgresql
/usr/lib/systemd/system/tandemq-sink-postgresql.service
/usr/lib/sysusers.d/tandemq-sink-postgresql.conf
/usr/share/tandemq-sink-postgresql
/usr/share/man/man8/tandemq-sink-postgresql.8.gz

%files -n tandemq-kafka
%config(noreplace) /etc/tandemq/kafka.conf
/usr/sbin/tandemq-kafka
/usr/lib/systemd/system/tandemq-kafka.service
/usr/lib/sysusers.d/tandemq-kafka.conf
/usr/share/tandemq-kafka
/usr/share/man/man8/tandemq-kafka.8.gz

# Debian, where this is built, has none of the macros that Fedora has for this.
%post
systemd-sysusers tandemq.conf
systemd-tmpfiles --create tandemq.conf
if [ "$1" -eq 1 ]; then systemctl --no-reload preset tandemq.service tandemq-vip.service tandemq-doctor.timer || :; fi

%preun
if [ "$1" -eq 0 ]; then
  systemctl --no-reload disable --now tandemq-backup.timer tandemq-doctor.timer \
    tandemq-vip.service tandemq.service || :
fi

%postun
if [ "$1" -eq 0 ] && [ -e /etc/selinux/config ] && command -v semodule > /dev/null; then
  semodule --priority=200 --remove=tandemq || :
fi
systemctl daemon-reload || :

# After an upgrade the old program still runs. This comes after the scripts of the old package.
# The policy may be installed in the same transaction, so the labels are set only now.
%posttrans
if [ -e /etc/selinux/config ] && command -v semodule > /dev/null; then
  semodule --priority=200 --install=/usr/share/selinux/packages/tandemq.cil &&
    restorecon -R -i /run/tandemq /run/tandemq-vip ||
    echo "tandemq: the SELinux labels are not set, so keepalived cannot take the virtual IP." >&2
fi
systemctl daemon-reload || :
if systemctl --quiet is-active tandemq.service; then
  tandemqctl restart || :
elif systemctl --quiet is-enabled tandemq.service; then
  systemctl start tandemq.service || :
fi

%post -n tandemq-sink-postgresql
systemd-sysusers tandemq-sink-postgresql.conf

%preun -n tandemq-sink-postgresql
if [ "$1" -eq 0 ]; then
  systemctl --no-reload disable --now tandemq-sink-postgresql.service || :
fi

%posttrans -n tandemq-sink-postgresql
systemctl daemon-reload || :
systemctl try-restart tandemq-sink-postgresql.service || :

%post -n tandemq-kafka
systemd-sysusers tandemq-kafka.conf

%preun -n tandemq-kafka
if [ "$1" -eq 0 ]; then
  systemctl --no-reload disable --now tandemq-kafka.service || :
fi

%posttrans -n tandemq-kafka
systemctl daemon-reload || :
systemctl try-restart tandemq-kafka.service || :
