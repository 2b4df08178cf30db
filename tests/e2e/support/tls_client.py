"""The test's own client over TLS, and daemons that serve it."""

import ssl
import subprocess

import pytest

from support import wire
from support.certificates import Authority
from support.client import TIMEOUT_S, Client
from support.monitoring import metrics, value
from support.ports import free_port

TLS = pytest.mark.parametrize("tls", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3],
                              ids=["TLS1.2", "TLS1.3"])


def context(authority, certificate=None, version=None, check=True):
    """Returns a client's TLS context with the trusted CA and an optional client certificate."""
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    made.load_verify_locations(authority.pem)
    if certificate:
        made.load_cert_chain(certificate.cert, certificate.key)
    if version:
        made.minimum_version = made.maximum_version = version
    if not check:
        made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
    return made


def rsa_only(ca):
    """Returns the TLS context of a client with the only cipher of many Tasmota devices."""
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    made.load_verify_locations(ca)
    made.maximum_version = ssl.TLSVersion.TLSv1_2
    made.set_ciphers("ECDHE-RSA-AES128-GCM-SHA256")
    return made


class TlsClient(Client):
    def __init__(self, port, of, version=wire.V5, session=None, host="localhost",
                 address="127.0.0.1"):
        super().__init__(port, version, address)
        try:
            self.socket = of.wrap_socket(self.socket, server_hostname=host, session=session)
        except BaseException:
            self.socket.close()
            raise

    def session(self):
        """Returns the session to resume. With TLS 1.3 it arrives with the first packet."""
        return self.socket.session

    @property
    def resumed(self):
        return self.socket.session_reused


class TlsListener:
    """A listener with TLS, its authority and its certificate."""

    def __init__(self, directory, **parameters):
        self.authority = Authority(directory / "authority")
        self.server = self.authority.issue("server")
        self.port = free_port()
        self.parameters = {"cert": self.server.cert, "key": self.server.key, **parameters}

    def option(self, port=None):
        query = "&".join(f"{key}={value}" for key, value in self.parameters.items())
        return f"--listener=mqtts://127.0.0.1:{port or self.port}?{query}"

    def asks_clients(self, how="required", **parameters):
        self.parameters.update(ca=self.authority.pem, client_cert=how, **parameters)
        return self

    def client(self, certificate=None, tls=None, **options):
        return TlsClient(self.port, context(self.authority, certificate, tls), **options)

    def connected(self, certificate=None, tls=None, session=None, **options):
        client = self.client(certificate, tls, session=session)
        client.connect(**options)
        return client


class At:
    """A port for the functions of real_clients.py."""

    def __init__(self, port):
        self.port = port


def tls_pub(port, *words):
    command = ["mosquitto_pub", "-h", "127.0.0.1", "-p", str(port), *map(str, words)]
    return subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)


def s_client(port, *words, sends=b""):
    """Returns the output of `openssl s_client` for a connection that sends these bytes."""
    command = ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", *map(str, words)]
    done = subprocess.run(command, input=sends, capture_output=True, timeout=TIMEOUT_S)
    return (done.stdout + done.stderr).decode(errors="replace")


def handshakes(broker):
    families = metrics(broker)
    return {result: value(families, "tandemq_tls_handshakes_total", result=result)
            for result in ("full", "resumed", "failed")}
