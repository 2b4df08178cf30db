"""docs/openapi.json is valid OpenAPI 3.1, the daemon serves it, and the check of all responses in
these tests finds what differs from it."""

import json
import subprocess

import jsonschema
import pytest

from support import openapi
from support.ctl import ctl_of
from support.monitoring import ANY_PORT, ask
from support.paths import ROOT

VALIDATOR = ROOT / "src/admin/console/node_modules/.bin/validate-api"
HEALTH = {"role": "primary", "live": True, "ready": True, "primary": True, "reason": ""}


def values_of(key, node):
    """Yields the values of a key at any depth."""
    if isinstance(node, dict):
        if key in node:
            yield node[key]
        node = list(node.values())
    for item in node if isinstance(node, list) else ():
        yield from values_of(key, item)


@pytest.mark.once
def test_the_file_is_valid_openapi():
    done = subprocess.run([VALIDATOR, openapi.FILE], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(done.stdout) == {"valid": True}

    # The validator checks neither the schemas in the file nor that names are unique.
    document = openapi.document()
    schemas = [*document["components"]["schemas"].values(), *values_of("schema", document["paths"])]
    jsonschema.Draft202012Validator.check_schema({"anyOf": schemas})
    names = list(values_of("operationId", document))
    assert len(set(names)) == len(names) == len(document["paths"])


def test_the_daemon_serves_the_file_without_a_login(daemon):
    broker = daemon(ANY_PORT)
    assert ask(broker, "/v1/openapi.json") == (200, openapi.FILE.read_text())
    listed = json.loads(ask(broker, "/v1/commands")[1])
    assert {"/v1/" + command["name"].replace(" ", "/") for command in listed} == {
        path for path, item in openapi.document()["paths"].items()
        if "x-role" in item.get("post", {})}


@pytest.mark.parametrize("command, row, expected", [
    ("health", HEALTH, []),
    ("health", {**HEALTH, "mood": 1}, [".mood is not declared"]),
    ("health", {**HEALTH, "live": 1}, [".live is int, not boolean"]),
    ("health", {**HEALTH, "role": "king"},
     [".role: 'king' is not one of ['primary', 'standby', 'unknown']"]),
    ("vip/list", {"error": "The broker is stopping."}, []),
    ("vip/list", {"address": "a", "connections": 1}, [".: 'from' is a required property"]),
])
@pytest.mark.once
def test_the_check_names_the_field_that_differs(command, row, expected):
    content_type = openapi.RECORD if command == "health" else openapi.ROWS
    for _ in range(2):  # The second time uses the cache.
        assert openapi.differences("POST", f"/v1/{command}", 200, content_type,
                                   json.dumps(row)) == expected


def test_the_check_sees_http_the_admin_socket_and_tandemqctl(daemon, monkeypatch):
    broker = daemon(ANY_PORT)
    monkeypatch.delenv("OPENAPI_MISMATCHES", raising=False)
    monkeypatch.setattr(openapi, "valid_lines", set())
    monkeypatch.setattr(openapi, "differences", lambda *_: ["seen"])
    ask(broker, "/v1/commands")
    broker.ask_rows("problems")
    ctl_of(broker).record("store", "info")
    assert openapi.take_report("a test").splitlines()[1:] == [
        "GET /v1/commands 200: seen", "POST /v1/problems 200: seen",
        "POST /v1/store/info 200: seen"]
