"""The console's API below a path of a real nginx, which ends TLS and has only `proxy_pass`."""

import contextlib
import json
import shutil
import subprocess

import pytest

from support import sparkplug
from support.console import Browser, code_of, make_certificate
from support.paths import ROOT
from support.ports import free_port, is_listening
from support.wait import wait_until


@contextlib.contextmanager
def nginx(directory, cert, key, upstream):
    """Yields the port at which /mq/ leads to `upstream`."""
    port = free_port()
    shutil.copy(ROOT / "tests/e2e/console/nginx.conf", directory)
    (directory / "server.conf").write_text(f"""
        listen 127.0.0.1:{port} ssl; ssl_certificate {cert}; ssl_certificate_key {key};
        location /mq/ {{ proxy_pass {upstream}/; }}""")
    with subprocess.Popen(["nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr"]) as process:
        try:
            wait_until(lambda: is_listening(port), "nginx to listen")
            yield port
        finally:
            process.kill()


@pytest.mark.once
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_login_and_merged_streams_pass_a_plain_proxy(daemon, tmp_path, scheme):
    cert, key = make_certificate(tmp_path)
    address = f"127.0.0.1:{free_port()}"
    node = daemon("--admin.http=" +
                  (address if scheme == "http" else f"https://{address}?cert={cert}&key={key}"))
    with nginx(tmp_path, cert, key, f"{scheme}://{address}") as port, node.connected() as edge:
        browser = Browser(port, cert)
        own = dict.fromkeys(["Origin", "X-Tandemq-Origin"], f"https://127.0.0.1:{port}")
        login = browser.open("POST", "/mq/v1/login", {"code": code_of(node)}, own)
        assert login.status == 200 and login.headers["Set-Cookie"].endswith("; Secure")
        foreign = {"Origin": "https://other.example"}
        assert browser.open("POST", "/mq/v1/status", {}, foreign).status == 403
        preflight = browser.open("OPTIONS", "/mq/v1/status", None, foreign)
        assert preflight.status == 405 and "Access-Control-Allow-Origin" not in preflight.headers

        # These few rows would never fill a buffer of nginx.
        data = sparkplug.topic("NDATA", "oven")
        edge.publish(sparkplug.topic("NBIRTH", "oven"), sparkplug.aliased(0, "celsius"), qos=1)
        lines = map(json.loads, browser.open("POST", "/mq/v1/streams", [
            {"command": "topics follow", "arguments": {"topic": data}},
            {"command": "trace", "arguments": {"subject": "client", "value": "none"}}], own))
        opened = set()
        while opened != {0, 1}:
            opened.add(next(lines)["stream"])
        edge.publish(data, sparkplug.aliased(-12), qos=1)
        message = next(row for line in lines for row in line["rows"] if "topic" in row)
        assert message["sparkplug"]["metrics"] == [
            {"name": "celsius", "alias": 1, "type": "Int16", "value": -12}]
