"""A case for each option of mosquitto.conf that the import keeps, and the comparison that runs it.

MOSQUITTO_2_1=PROGRAM compares with that Mosquitto instead of Debian's, and checks the recorded
observations of the options that are new in 2.1.
"""

import contextlib
import dataclasses
import getpass
import os
import re
import shutil
import ssl
import subprocess
import typing

from support import mosquitto_probes as probes
from support.certificates import openssl
from support.ctl import Ctl
from support.mosquitto_conf import MOSQUITTO, Moved, encoded
from support.paths import ROOT
from support.ports import free_port, is_listening
from support.wait import wait_until

NEWER = os.environ.get("MOSQUITTO_2_1")
PAGE = (ROOT / "docs/reference/mosquitto.md").read_text()


def results():
    """Returns the documented result of each option, such as "Kept"."""
    return dict(re.findall(r"^\| `(\S+)` \| (Kept|Kept with a note|Refused|Not needed) \|", PAGE,
                           re.MULTILINE))


@dataclasses.dataclass
class OptionCase:
    conf: str  # The lines, separated by semicolons.
    probe: typing.Callable
    # The observations that may differ, each with the words by which the report says so.
    noted: dict = dataclasses.field(default_factory=dict)
    recorded: dict = None  # The observations with Mosquitto 2.1.2, if Debian's lacks the option.


PLAIN = "listener {port} 127.0.0.1;"
OPEN = PLAIN + "allow_anonymous true;"
USERS = "password_file {dir}/passwd;"
RULES = "acl_file {dir}/acl;"
TLS = OPEN + "certfile {pki}/full.pem; keyfile {pki}/server.key;"
MUTUAL = TLS + "cafile {pki}/ca.pem; require_certificate true;"
KEYS = "psk_file {dir}/psk;"
STORED = OptionCase(OPEN + "persistence true; persistence_location {dir}/data/;"
                    "persistence_file old.db", probes.backlog(3, 1, lambda setup: setup.restart()))
WRONG = {"wrong": "wrong password is refused with 0x86"}
STAYS = {"answer in 3": "stays connected"}
WINDOW = {"asks for more": "MQTT 5 client that asks for"}
TLS_12, TLS_13 = probes.cipher(ssl.TLSVersion.TLSv1_2), probes.cipher(ssl.TLSVersion.TLSv1_3)

# A name begins with the option under test, or with "default".
CASES = {
    "default-log": OptionCase(OPEN + "log_dest file {dir}/log", probes.logged),
    "default-logins": OptionCase(PLAIN, probes.logins),
    "default-messages": OptionCase(OPEN, probes.odd_messages),
    "default-overlap": OptionCase(OPEN, probes.overlap, {"copies": "allow_duplicate_messages"}),
    "default-queue": OptionCase(OPEN, probes.backlog(1010),
                                dict.fromkeys(("count", "all"), "Mosquitto queued 1000")),
    "default-qos0": OptionCase(OPEN, probes.backlog(3, qos=0)),
    "default-takeover": OptionCase(PLAIN + USERS, probes.takeover,
                                   {"other user": "auth.sessions_by_user"}),
    "default-window": OptionCase(OPEN, probes.window, WINDOW),
    "acl_file": OptionCase(PLAIN + USERS + RULES, probes.rights,
                           {"subscribes": "subscription is refused"}),
    "allow_anonymous": OptionCase(OPEN, probes.logins),
    "allow_zero_length_clientid": OptionCase(OPEN + "allow_zero_length_clientid false",
                                             probes.client_ids),
    "bind_address": OptionCase("port {port}; bind_address 127.0.0.2", probes.addresses),
    "cafile": OptionCase(MUTUAL, probes.certificates),
    "capath": OptionCase(TLS + "capath {dir}/ca; require_certificate true", probes.certificates),
    "certfile": OptionCase(TLS, probes.certificates),
    "ciphers": OptionCase(TLS + "ciphers ECDHE+CHACHA20", TLS_12),
    "ciphers_tls1.3": OptionCase(TLS + "ciphers_tls1.3 TLS_CHACHA20_POLY1305_SHA256", TLS_13),
    "clientid_prefixes": OptionCase(OPEN + "clientid_prefixes dev-", probes.client_ids),
    "crlfile": OptionCase(MUTUAL + "crlfile {pki}/crl.pem", probes.certificates),
    "include_dir": OptionCase(OPEN + "include_dir {dir}/conf.d", probes.backlog(9)),
    "keyfile": OptionCase(TLS, probes.certificates),
    "listener": OptionCase(OPEN, probes.addresses),
    "log_type": OptionCase(OPEN + "log_dest file {dir}/log; log_type warning", probes.logged),
    "max_connections": OptionCase(OPEN + "max_connections 2", probes.crowd),
    "max_inflight_messages": OptionCase(OPEN + "max_inflight_messages 3", probes.window, WINDOW),
    "max_keepalive": OptionCase(OPEN + "max_keepalive 90", probes.keep_alive, {"3": "is accepted"}),
    "max_packet_size": OptionCase(OPEN + "max_packet_size 500",
                                  probes.limit("max_packet_size", payload=b"x" * 600), STAYS),
    "max_qos": OptionCase(OPEN + "max_qos 0", probes.limit("max_qos"), STAYS),
    "max_queued_bytes": OptionCase(OPEN + "max_queued_bytes 2000", probes.backlog(30),
                                   {"count": "counted only payloads"}),
    "max_queued_messages": OptionCase(OPEN + "max_queued_messages 5", probes.backlog(9)),
    "max_topic_alias": OptionCase(OPEN + "max_topic_alias 3", probes.aliases),
    "message_size_limit": OptionCase(OPEN + "message_size_limit 1024", probes.payload_sizes,
                                     {"answer in 5": "0x99", "will in 3": "without its will"}),
    "mount_point": OptionCase(OPEN + "mount_point hall/", probes.mounted,
                              {"inside": "topics without the prefix"}),
    "password_file": OptionCase(OPEN + USERS, probes.logins, WRONG),
    "per_listener_settings": OptionCase("per_listener_settings true;" + OPEN, probes.logins),
    "persistence": STORED,
    "persistence_file": STORED,
    "persistence_location": STORED,
    "persistent_client_expiration": OptionCase(  # The shortest interval of 2.0 is an hour.
        OPEN + "persistent_client_expiration 1s", probes.session_expiry,
        recorded={4: False, 5: False}),
    "port": OptionCase("port {port}", probes.addresses),
    "protocol": OptionCase(OPEN + "protocol websockets; socket_domain ipv4", probes.pages),
    "psk_file": OptionCase(KEYS + OPEN + "psk_hint plant", probes.shared_keys),
    "psk_hint": OptionCase(KEYS + OPEN + "psk_hint plant", probes.shared_keys),
    "psk_hint-certificate": OptionCase(  # Mosquitto 2.0.11 accepts no key beside a certificate.
        KEYS + TLS + "psk_hint plant", probes.shared_keys, recorded={probes.PSK: 1, "cd" * 16: 0}),
    "queue_qos0_messages": OptionCase(OPEN + "queue_qos0_messages true", probes.backlog(3, qos=0)),
    "require_certificate": OptionCase(MUTUAL, probes.certificates),
    "retain_available": OptionCase(OPEN + "retain_available false",
                                   probes.limit("retain_available", retain=True), STAYS),
    "set_tcp_nodelay": OptionCase(OPEN + "set_tcp_nodelay true", probes.segments),
    "socket_domain": OptionCase("listener {port}; socket_domain ipv6", probes.addresses),
    "sys_interval": OptionCase(OPEN + "sys_interval 1", probes.statistics),
    "tls_version": OptionCase(TLS + "tls_version tlsv1.3", TLS_12),
    "use_identity_as_username": OptionCase(MUTUAL + RULES + "use_identity_as_username true",
                                           probes.certified_rights),
    "use_subject_as_username": OptionCase(MUTUAL + RULES + "use_subject_as_username true",
                                          probes.certified_rights),
    "use_username_as_clientid": OptionCase(OPEN + USERS + RULES + "use_username_as_clientid true",
                                           probes.user_as_id),
    "use_username_as_clientid-unproven": OptionCase(OPEN + "use_username_as_clientid true",
                                                    probes.user_as_id),

    "accept_protocol_versions": OptionCase(OPEN + "accept_protocol_versions 3, 5", probes.versions,
                                           recorded={3: True, 4: False, 5: True}),
    "enable_proxy_protocol": OptionCase(OPEN + "enable_proxy_protocol 2", probes.proxied,
                                        recorded={"with header": True}),
    "global_max_clients": OptionCase(OPEN + "global_max_clients 2", probes.crowd,
                                     recorded={"third": False}),
    "global_max_connections": OptionCase(OPEN + "global_max_connections 2", probes.crowd,
                                         recorded={"third": False}),
    "listener_allow_anonymous": OptionCase(OPEN + "listener_allow_anonymous false", probes.versions,
                                           recorded={3: False, 4: False, 5: False}),
    "max_topic_alias_broker": OptionCase(OPEN + "max_topic_alias_broker 2", probes.sent_aliases,
                                         recorded={"highest": 2}),
    "websockets_origin": OptionCase(
        OPEN + "protocol websockets; websockets_origin http://a.example", probes.pages,
        recorded={"http://a.example": True, "http://b.example": False}),
}

FILES = {
    "passwd": "".join(f"{user}:{encoded(user + '-pw')}\n" for user in ("ann", "bob")),
    "acl": "pattern user/%u\npattern id/%c\n",
    "psk": f"ann:{probes.PSK}\n",
    "conf.d/a.conf": "max_queued_messages 4\n",
    "conf.d/B.conf": "max_queued_messages 6\n",
}


class Setup(contextlib.ExitStack):
    """A mosquitto.conf with its files, and the broker that serves it. The listener under test has
    `port`, and a last one without options has `spare`."""

    def __init__(self, directory, pki, conf, without=None):
        super().__init__()
        self.directory, self.pki, self.port, self.spare = directory, pki, free_port(), free_port()
        self.restart, self.report, self.daemon = None, None, None
        for name in ("conf.d", "ca", "data"):
            (directory / name).mkdir(parents=True)
        for name, text in FILES.items():
            (directory / name).write_text(text)
        if "capath" in conf:
            shutil.copy(pki.trusted.pem, directory / "ca")
            openssl("rehash", directory / "ca")
        lines = conf.format(port=self.port, dir=directory, pki=pki.directory).split(";")
        lines = [line.strip() for line in lines if line.split()[:1] != [without]]
        lines += [f"listener {self.spare} 127.0.0.1", f"user {getpass.getuser()}"]
        self.conf = directory / "mosquitto.conf"
        self.conf.write_text("\n".join(lines) + "\n")

    def listens(self):
        return is_listening(self.spare)

    def start_mosquitto(self):
        """Stops the current broker. Returns False if Mosquitto refuses the configuration."""
        self.close()
        process = subprocess.Popen([NEWER or MOSQUITTO, "-c", self.conf], cwd=self.directory)
        self.callback(process.wait)
        self.callback(process.terminate)
        wait_until(lambda: process.poll() is not None or self.listens(), "Mosquitto to listen")
        return process.poll() is None

    def run_import(self, *options):
        done = Ctl(self.directory / "no.sock").run("import", "mosquitto", f"--conf={self.conf}",
                                                   *options)
        assert done.returncode == 0, done.stderr
        return done.stderr.decode()

    def start_imported(self):
        """Stops the current broker, and imports Mosquitto's database too if there is one."""
        self.close()
        out = self.directory / "new/60-mosquitto.conf"
        self.report = self.run_import(f"--out={out}", "--no-db")
        self.daemon = Moved(out, self)
        self.callback(self.daemon.remove)
        self.callback(self.daemon.stop)
        wait_until(lambda: self.daemon.ask("status"), "the daemon to serve", self.daemon.text)
        if any((self.directory / "data").iterdir()):
            done = Ctl(self.daemon.directory / "admin.sock").run("import", "mosquitto",
                                                                 f"--conf={self.conf}")
            assert done.returncode == 0, done.stderr


def ask_mosquitto(case, setup):
    with setup:
        setup.restart = setup.start_mosquitto
        return case.probe(setup) if setup.start_mosquitto() else None


def compare(name, directory, pki):
    """Checks that clients see the same before and after the import, or that the report says so."""
    case, option = CASES[name], name.partition("-")[0]
    wanted = case.recorded
    if NEWER or not wanted:
        wanted = ask_mosquitto(case, Setup(directory / "old", pki, case.conf))
        assert wanted and case.recorded in (None, wanted), wanted
        if option != "default" and not option.startswith("persistence_"):  # Paths are invisible.
            control = ask_mosquitto(case, Setup(directory / "control", pki, case.conf, option))
            assert control != wanted, f"the probe does not notice the option: {wanted}"
    with Setup(directory / "moved", pki, case.conf) as setup:
        setup.restart = setup.start_imported
        (setup.start_mosquitto if case is STORED else setup.start_imported)()
        seen = case.probe(setup)
    differences = {key: (value, seen.get(key)) for key, value in wanted.items()
                   if seen.get(key) != value and key not in case.noted}
    assert not differences, f"(Mosquitto, tandemq): {differences}\n{setup.report}"
    for words in case.noted.values():
        assert words in setup.report, f"the report lacks '{words}':\n{setup.report}"
    if option != "default" and (case.noted or f": {option}: " in setup.report):
        assert results()[option] == "Kept with a note", setup.report
