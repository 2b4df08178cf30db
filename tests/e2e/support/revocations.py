"""Listeners with every kind of TLS login, and the edits of their files that revoke each."""

import socket
import ssl
import subprocess

from support import wire
from support.certificates import Authority
from support.client import TIMEOUT_S, Client, unique
from support.tls_client import TlsClient, context
from support.ws_client import WsClient

PUMP_KEY, VALVE_KEY = "11" * 16, "22" * 16
REVOKED = 0x98
OF_PRESS = {"cert", "cert 1.2", "resumed", "wss"}
OF_ROOT = OF_PRESS | {"other cert", "sent CA", "stored CA"}
OF_PUMP = {"psk", "psk 1.2"}


class PskClient(Client):
    """Speaks through `openssl s_client`, because Python 3.11 has no pre-shared keys."""

    def __init__(self, host, port, identity, key, tls):
        self.version, self.login, self.buffer, self.early = wire.V5, None, b"", []
        self.socket, theirs = socket.socketpair()
        self.socket.settimeout(TIMEOUT_S)
        with theirs:
            self.process = subprocess.Popen(
                ["openssl", "s_client", "-quiet", "-connect", f"{host}:{port}", tls, "-psk", key,
                 "-psk_identity", identity], stdin=theirs, stdout=theirs, stderr=subprocess.DEVNULL)

    def __exit__(self, *_):
        self.socket.close()
        self.process.kill()
        self.process.wait()


def logged_in(client, client_id=None, **options):
    """Returns the client after its login, or closes it and returns None if it is refused."""
    try:
        client.send(wire.connect(client_id or unique("device"), login=None, **options))
        if (connack := client.receive()) and connack.reason == 0:
            return client
    except (ssl.SSLError, ConnectionError):
        pass
    return client.__exit__()


def accepted_logins(logins):
    """Tries each login, and returns the names of those that succeed."""
    accepted = set()
    for name, log_in in logins.items():
        try:
            client = log_in()
        except (ssl.SSLError, ConnectionError):
            continue
        if client:
            with client:
                accepted.add(name)
    return accepted


class TlsLogins:
    """`files` has the texts of the listeners' files by name. `edits` has, for each change, the
    name of a file, its new text, and the logins that this revokes."""

    def __init__(self, directory, host, ports):
        self.host, self.ports, self.session = host, ports, None
        root, spare = Authority(directory / "root"), Authority(directory / "spare")
        twin = Authority(directory / "twin/root")  # The same name, with another key.
        sent, stored = Authority(directory / "sent", root), Authority(directory / "stored", root)
        server, press = root.issue("server"), root.issue("press")
        devices = {"cert": press, "other cert": root.issue("lathe"), "sent CA": sent.issue("saw"),
                   "stored CA": stored.issue("mill"), "other CA": spare.issue("crane")}
        with devices["sent CA"].cert.open("a") as chain:
            chain.write(sent.pem.read_text())
        self.contexts = {name: context(root, device) for name, device in devices.items()}
        self.contexts["cert 1.2"] = context(root, press, ssl.TLSVersion.TLSv1_2)
        other_lists = "".join(ca.crl().read_text() for ca in (sent, stored, spare))

        def lists(revoked):
            index = root.directory / "index.txt"
            before = index.read_text()
            root.revoke(revoked)
            text = root.crl().read_text()
            index.write_text(before)
            return text + other_lists

        def pems(*authorities):
            return "".join(ca.pem.read_text() for ca in authorities)

        valve = f"valve:{VALVE_KEY}\n"
        self.files = {"cert": server.cert.read_text(), "key": server.key.read_text(),
                      "ca": pems(root, stored, spare), "crl": root.crl().read_text() + other_lists,
                      "psk": f"pump:{PUMP_KEY}\n{valve}"}
        self.edits = {
            "CRL: a stranger": ("crl", lists(root.issue("stranger")), set()),
            "CRL: the device": ("crl", lists(press), OF_PRESS),
            "CRL: the sent CA": ("crl", lists(sent.certificate), {"sent CA"}),
            "CRL: the stored CA": ("crl", lists(stored.certificate), {"stored CA"}),
            "stored CA removed": ("ca", pems(root, spare), {"stored CA"}),
            "root CA removed": ("ca", pems(spare), OF_ROOT),
            "root CA replaced": ("ca", pems(twin, spare), OF_ROOT),
            "PSK removed": ("psk", valve, OF_PUMP),
            "PSK replaced": ("psk", f"pump:{'33' * 16}\n{valve}", OF_PUMP),
        }

    def listeners(self, address, directory):
        """Returns the URLs of the listeners, whose files are in `directory`."""
        query = "".join(f"{name}={directory}/{name}&" for name in ("cert", "key", "ca", "crl"))
        return [f"mqtts://{address}:{self.ports[0]}?{query}client_cert=required",
                f"wss://{address}:{self.ports[1]}/mqtt?{query}client_cert=required",
                f"mqtts://{address}:{self.ports[2]}?psk={directory}/psk"]

    def handshake(self, name, session=None):
        return TlsClient(self.ports[0], self.contexts[name], address=self.host, session=session)

    def _resumed(self, **options):
        if not self.session:
            with logged_in(self.handshake("cert")) as first:
                self.session = first.session()
        client = logged_in(self.handshake("cert", self.session), **options)
        assert not client or client.resumed
        return client

    def logins(self):
        """Returns a function for each login, whose options and result are those of logged_in()."""
        def with_key(*key):
            return lambda **options: logged_in(PskClient(self.host, self.ports[2], *key), **options)

        return {**{name: lambda name=name, **options: logged_in(self.handshake(name), **options)
                   for name in self.contexts},
                "resumed": self._resumed,
                "wss": lambda **options: logged_in(
                    WsClient(self.ports[1], tls=self.contexts["cert"], host=self.host), **options),
                "psk": with_key("pump", PUMP_KEY, "-tls1_3"),
                "psk 1.2": with_key("pump", PUMP_KEY, "-tls1_2"),
                "other psk": with_key("valve", VALVE_KEY, "-tls1_3")}
