"""Token keys come from an identity provider: npm's oidc-provider, or a faulty web server."""

import contextlib
import functools
import http.client
import http.server
import json
import ssl
import subprocess
import threading

import pytest

from support import wire
from support.certificates import Authority
from support.client import TIMEOUT_S, unique
from support.ctl import ctl_of
from support.logins import written
from support.monitoring import metrics, value
from support.pair import as_shipped
from support.paths import ROOT
from support.ports import free_port, is_listening
from support.tokens import AUDIENCE, Key, key_set
from support.wait import wait_until

pytestmark = pytest.mark.once

TOKENS_ONLY = ("--auth.anonymous=false", f"--auth.jwt_audience={AUDIENCE}")
BAD_TOKEN, NOT_AUTHORIZED, REVOKED = 0x86, 0x87, 0x98


@contextlib.contextmanager
def provider(port, *keys):
    """Runs a provider that publishes the keys, and signs with the first one."""
    process = subprocess.Popen(["node", ROOT / "tests/e2e/support/openid_provider.mjs", str(port),
                                *(f"{key.kid}={key.path}" for key in keys)])
    try:
        wait_until(lambda: process.poll() is not None or is_listening(port), "the provider")
        assert process.poll() is None
        yield
    finally:
        process.kill()
        process.wait()


def issued_token(port, audience=AUDIENCE):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
    with contextlib.closing(connection):
        connection.request("POST", "/token", "grant_type=client_credentials&client_id=ann"
                           f"&client_secret=secret&resource=urn:{audience}",
                           {"Content-Type": "application/x-www-form-urlencoded"})
        return json.load(connection.getresponse())["access_token"]


@contextlib.contextmanager
def web_server(tmp_path, certificate=None):
    """A web server for the files in tmp_path, with its `url` and a list of its `requests`."""

    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_request(self, *_):
            self.server.requests.append(self.path)

    handler = functools.partial(Handler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), handler) as server:
        server.url, server.requests = f"http://127.0.0.1:{server.server_address[1]}", []
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate.cert, certificate.key)
            server.socket = context.wrap_socket(server.socket, server_side=True)
            server.url = server.url.replace("http:", "https:")
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def web(tmp_path):
    with web_server(tmp_path) as server:
        yield server


def expect_refused(node, token):
    with node.client() as client:
        client.connect(password=token, reason=BAD_TOKEN)


def await_fault(node, cause):
    wait_until(lambda: cause in node.problem("token_keys"), cause, node.text)


def test_tokens_work_through_a_rotation_an_outage_and_a_failover(pair, tmp_path):
    port = free_port()
    old_key, new_key = (Key(tmp_path, "RS256", kid) for kid in ("old", "new"))
    rules = written(tmp_path / "rules", "role operator\ntopic readwrite line/#\n")
    with provider(port, old_key):
        nodes = pair(*TOKENS_ONLY, f"--auth.jwt_issuer=http://127.0.0.1:{port}/",
                     "--auth.jwt_roles_claim=realm_access.roles", f"--auth.acl_file={rules}",
                     mode="flushed", policy="heartbeat", timing=as_shipped)
        nodes.await_sync()
        old_token = issued_token(port)
        with nodes.connected(password=old_token) as client:
            assert client.publish("line/1", b"x", 1).reason in (0, 0x10)
            assert client.publish("office/1", b"x", 1).reason == NOT_AUTHORIZED
        expect_refused(nodes.primary, issued_token(port, "another"))
    with provider(port, new_key, old_key):
        new_token = issued_token(port)
        nodes.connected(password=new_token).disconnect()
    assert not nodes.primary.problem("refused")

    nodes.await_equal()
    nodes.kill()
    nodes.launch()
    nodes.await_sync()
    await_fault(nodes.primary, "the discovery document")
    with nodes.connected(password=old_token) as old, nodes.connected(password=new_token) as new:
        with provider(port, new_key):
            old.expect_refusal(REVOKED)
            new.ping()
            nodes.until(lambda: not nodes.primary.problem("token_keys"), "the end of the problem")


@pytest.mark.parametrize("text, cause", [
    (None, "HTTP status 404"), ('{"keys":[]}', "has no key"), (" " * 300_000, "is larger than"),
    ("The service is down for maintenance today.", "not JSON"),
], ids=["missing", "empty", "oversized", "malformed"])
def test_keys_survive_a_restart_and_a_failed_fetch(daemon, tmp_path, web, text, cause):
    key = Key(tmp_path, "ES256")
    path = key_set(tmp_path / "keys", key)
    broker = daemon(*TOKENS_ONLY, f"--auth.jwt_keys_url={web.url}/keys")
    broker.connected(password=key.token()).disconnect()
    broker.stop()
    path.unlink()
    if text:
        path.write_text(text)
    broker.start()
    with broker.connected(password=key.token()) as client:
        await_fault(broker, cause)
        ctl_of(broker).text("config", "set", "auth.max_failures", "6")
        client.ping()
        ctl_of(broker).text("config", "set", "auth.jwt_keys_url", f"{web.url}/other")
        client.expect_refusal(REVOKED)


def test_unknown_key_ids_share_a_fetch_and_block_nobody(daemon, tmp_path, web):
    key = Key(tmp_path, "ES256")
    key_set(tmp_path / "keys", key)
    tokens = [key.token({"kid": f"unknown-{number}"}) for number in range(20)]
    broker = daemon(*TOKENS_ONLY, f"--auth.jwt_keys_url={web.url}/keys")
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(broker.client()) for _ in tokens]
        for client, token in zip(clients, tokens):
            client.send(wire.connect(unique("unknown"), wire.V5, user="", password=token))
        broker.connected(password=key.token()).disconnect()
        for client in clients:
            client.expect(wire.CONNACK, reason=BAD_TOKEN)
    assert len(web.requests) <= 4


@pytest.mark.parametrize("suffix, cause", [("/other", "differs from its issuer"),
                                           ("", "not a valid http")], ids=["issuer", "file"])
def test_a_discovery_document_is_checked(daemon, tmp_path, web, suffix, cause):
    keys = key_set(tmp_path / "keys", Key(tmp_path, "ES256"))
    (tmp_path / ".well-known").mkdir()
    written(tmp_path / ".well-known/openid-configuration",
            json.dumps({"issuer": web.url + suffix, "jwks_uri": f"file://{keys}"}))
    await_fault(daemon(*TOKENS_ONLY, f"--auth.jwt_issuer={web.url}"), cause)


def test_the_first_login_after_a_crash_needs_no_second_attempt(daemon, tmp_path, web):
    key = Key(tmp_path, "RS256")
    path, token = key_set(tmp_path / "keys", key), key.token()
    broker = daemon(*TOKENS_ONLY, "--admin.http=127.0.0.1:0", f"--auth.jwt_keys_url={web.url}/keys")
    with broker.connected(password=token) as client:
        client.publish("line/1", b"x", 1, retain=True)
    path.unlink()
    broker.restart()
    with broker.connected(password=token) as client:
        assert value(metrics(broker), "tandemq_logins_checked_total") == 1
        ctl_of(broker).text("config", "reload")
        client.ping()


def test_an_issuer_without_an_audience_starts_and_admits_nobody(daemon, tmp_path, web):
    broker = daemon("--auth.anonymous=false", f"--auth.jwt_issuer={web.url}")
    broker.await_text("needs auth.jwt_audience")
    token = Key(tmp_path, "ES256").token(iss=web.url, aud=None)
    with broker.client() as client:
        client.connect(password=token, reason=NOT_AUTHORIZED)
    assert not web.requests


@pytest.mark.parametrize("fault", ["none", "ca", "name", "downgrade"])
def test_keys_come_only_from_a_verified_https_server(daemon, tmp_path, web, fault):
    authority, key = Authority(tmp_path / "ca"), Key(tmp_path, "RS256")
    certificate = authority.issue("server", "DNS:other" if fault == "name" else "IP:127.0.0.1")
    trust = [] if fault == "ca" else [f"--auth.http_ca={authority.pem}"]
    # Keycloak also publishes an encryption key. Entra ID's keys have no alg, and further members.
    encrypting = {**key.jwk, "kid": "enc", "use": "enc", "alg": "RSA-OAEP"}
    signing = {**key.jwk, "x5t": key.kid, "x5c": ["AA=="], "issuer": "https://id.example/v2.0"}
    del signing["alg"]
    written(tmp_path / "keys", json.dumps({"keys": [encrypting, signing]}))
    (tmp_path / ".well-known").mkdir()
    with web_server(tmp_path, certificate) as secure:
        source = web if fault == "downgrade" else secure
        written(tmp_path / ".well-known/openid-configuration",
                json.dumps({"issuer": secure.url, "jwks_uri": f"{source.url}/keys"}))
        broker = daemon(*TOKENS_ONLY, *trust, f"--auth.jwt_issuer={secure.url}")
        if fault == "none":
            token = key.token(iss=secure.url, aud=[AUDIENCE, "account"])
            broker.connected(password=token).disconnect()
            assert not broker.problem("token_keys")
        else:
            await_fault(broker, "does not use https" if fault == "downgrade" else "certificate")
            assert "/keys" not in source.requests
