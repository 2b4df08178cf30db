"""Lists the public interfaces of the programs under test, one fact a line.

A release sample stores this list. A later 1.x version may add lines to it, but must not lose any.
Commands, the HTTP API and metrics are read from files that other tests compare with the programs.
"""

import json
import re

from support.admin_http import Admin
from support.client import Client
from support.daemon import run_daemon
from support.paths import ROOT
from support.release_sample import ACCOUNT, LOGIN, visit

BAD_USER_NAME_OR_PASSWORD = 0x86


def settings():
    defaults = run_daemon("--help").stdout.partition("Settings, with their defaults:")[2]
    for word in defaults.split():
        yield f"setting {word.removeprefix('--')}"
    for name in ("kafka.conf", "sink-postgresql.conf"):
        for key in re.findall(r"^#([a-z_.]+) =", (ROOT / "packaging" / name).read_text(), re.M):
            yield f"setting of {name}: {key}"


def commands():
    """Reads the manual page, which also has the commands that are not in the HTTP API."""
    manual = (ROOT / "docs/man/tandemqctl.1").read_text().replace("\\-", "-")
    groups = manual[manual.index("\n.SS "):].partition("\n.SH ")[0]
    for name, usage in re.findall(r"\n\.TP\n\.B ([a-z][a-z-]*(?: [a-z][a-z-]*)*)(.*)", groups):
        yield f"command {name}"
        for option in re.findall(r"--[a-z-]+", usage):
            yield f"command {name} {option}"
        for position, word in enumerate(re.findall(r"[ \[]([A-Z][A-Z_]*)", usage), 1):
            yield f"command {name} argument {position}: {word}"


def fields(schema, document, path="", references=()):
    """Yields the path of each field of a JSON schema, with its type or its allowed values."""
    if reference := schema.get("$ref"):
        if reference not in references:  # A schema may contain itself.
            target = document["components"]["schemas"][reference.rpartition("/")[2]]
            yield from fields(target, document, path, (*references, reference))
        return
    kinds = schema.get("type", [])
    for kind in [kinds] if isinstance(kinds, str) else kinds:
        if path and kind not in ("object", "null"):
            yield f"{path.removeprefix('.')} {kind}"
    for value in schema.get("enum", []):
        yield f"{path.removeprefix('.')} = {value}"
    for name, field in schema.get("properties", {}).items():
        yield from fields(field, document, f"{path}.{name}", references)
    for key in ("anyOf", "oneOf", "allOf"):
        for variant in schema.get(key, []):
            yield from fields(variant, document, path, references)
    for key, step in (("items", "[]" if path else ""), ("additionalProperties", ".*")):
        if isinstance(schema.get(key), dict):
            yield from fields(schema[key], document, path + step, references)


def http_api():
    document = json.loads((ROOT / "docs/openapi.json").read_text())
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield f"route {path} {method} {operation.get('x-role', '')}".rstrip()
            bodies = {"request": operation.get("requestBody", {}),
                      "response": operation["responses"].get("200", {})}
            for kind, body in bodies.items():
                for content in body.get("content", {}).values():
                    for field in fields(content.get("schema", {}), document):
                        yield f"{kind} {path} {field}"


def metrics():
    page = (ROOT / "docs/reference/metrics.md").read_text()
    for name, labels in re.findall(r"^\| `(tandemq_\w+)(?:\{(.*?)\})?`", page, re.M):
        yield f"metric {name}"
        for label in re.findall(r"\w+", labels):
            yield f"metric {name} {label}"


def chart_values():
    schema = json.loads((ROOT / "packaging/helm/tandemq/values.schema.json").read_text())
    shared = {**schema.get("definitions", {}), **schema.get("$defs", {})}
    for field in fields(schema, {"components": {"schemas": shared}}):
        yield f"chart {field}"


def audit_fields(broker):
    """Causes the common audit events on a broker with the content of a release sample, and then
    stops it to complete its audit trail."""
    with Client(broker.port, login=(LOGIN[0], "wrong")) as client:
        client.connect("intruder", reason=BAD_USER_NAME_OR_PASSWORD)
    with visit(broker, "curious") as client:
        client.subscribe("office/#")
        client.publish("office/door", "open", 1)
        client.disconnect()
    Admin(broker, **ACCOUNT).rows("clients list")
    broker.ask_rows("clients list")
    broker.stop()
    for line in (broker.directory / "audit.log").read_text().splitlines():
        record = json.loads(line)
        yield from (f"audit {record['event']} {field}" for field in record)


def interfaces(broker):
    """Returns the lines as a set. It stops `broker`; see audit_fields()."""
    return {*settings(), *commands(), *http_api(), *metrics(), *chart_values(),
            *audit_fields(broker)}
