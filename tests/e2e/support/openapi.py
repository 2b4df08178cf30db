"""Checks each response of the API against docs/openapi.json, for a fixture in conftest.py.

Unlike the published file, the check allows no undeclared field. It sees all that is read with
http.client, which includes the admin socket, and the output of `tandemqctl --json` through `Ctl`
and `Node.ctl()`. If OPENAPI_MISMATCHES names a file, mismatches go there and no test fails.
"""

import functools
import gzip
import http.client
import json
import os
import re
import socket

from support.paths import ROOT

FILE = ROOT / "docs/openapi.json"
RECORD, ROWS = "application/json", "application/x-ndjson"

mismatches = set()  # Those of the current test.
enumerated = set()  # The texts of all enumerations.
valid_lines = set()  # Tests poll, so most lines differ from an earlier one only in their digits.
valid_fields = set()  # The id of a field's schema, and the shape of a value that has passed.


def strict(node, document):
    """Returns a copy with references resolved, in which objects allow only their declared fields."""
    if isinstance(node, list):
        return [strict(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        return strict(functools.reduce(dict.get, node["$ref"].split("/")[1:], document), document)
    copy = {key: strict(value, document) for key, value in node.items()}
    if node.get("type") == "object" and "properties" in node:
        copy["additionalProperties"] = False
    if node.get("type") == "string":
        enumerated.update(node.get("enum", ()))
    return copy


@functools.cache
def document():
    return json.loads(FILE.read_text())


@functools.cache
def responses_of(method, path):
    """Returns the strict responses of an operation by status, or None if the file lacks it."""
    operation = document()["paths"].get(path, {}).get(method.lower())
    return operation and strict(operation["responses"], document())


def shape(value):
    """Returns all that the schemas can tell apart in a value."""
    if isinstance(value, dict):
        return tuple((key, shape(item)) for key, item in value.items())
    if isinstance(value, list):
        return frozenset(map(shape, value))
    return value if isinstance(value, str) and value in enumerated else type(value)


def check_new_fields(validator, fields, value, _schema):
    """Replaces the keyword `properties`, to validate each shape of a field only once."""
    for name, item in value.items() if isinstance(value, dict) else ():
        if name in fields and (key := (id(fields[name]), shape(item))) not in valid_fields:
            errors = list(validator.descend(item, fields[name], path=name))
            if not errors:
                valid_fields.add(key)
            yield from errors


@functools.cache
def validator_class():
    import jsonschema  # Scripts that share the support code need not pay for it.

    return jsonschema.validators.extend(jsonschema.Draft202012Validator,
                                        {"properties": check_new_fields})


def describe(errors):
    """Yields a line for each wrong field. Among alternatives it takes the one that fits best."""
    for error in errors:
        field = "".join("[]" if isinstance(part, int) else f".{part}"
                        for part in error.absolute_path)
        if error.context:
            choices = {}
            for cause in error.context:
                choices.setdefault(cause.relative_schema_path[0], []).extend(describe([cause]))
            yield from min(choices.values(), key=len)
        elif error.validator == "additionalProperties":
            yield from (f"{field}.{name} is not declared" for name in error.instance
                        if name not in error.schema["properties"])
        elif error.validator == "type":
            yield f"{field or '.'} is {type(error.instance).__name__}, not {error.validator_value}"
        else:
            yield f"{field or '.'}: {error.message}"


def differences(method, path, status, content_type, line):
    """Returns how a body, or one line of a list, differs from the file."""
    responses = responses_of(method, path)
    content = (responses.get(str(status)) or responses["default"])["content"]
    if content_type not in content:
        return [f"the type {content_type} is not declared"]
    if content_type not in (RECORD, ROWS):
        return []
    schema = content[content_type]["schema"]
    validator = validator_class()(schema["items"] if content_type == ROWS else schema)
    try:
        value = json.loads(line)
    except ValueError:
        return [f"this is not JSON: {line[:60]!r}"]
    return list(describe(validator.iter_errors(value)))


def check(method, path, status, content_type, body):
    """Notes the mismatches of a response. A last line that was cut off is ignored."""
    if not responses_of(method, path):
        return
    for line in body.split(b"\n")[:-1] if content_type == ROWS else [body]:
        key = hash((method, path, status, content_type, line.translate(None, b"0123456789")))
        if key not in valid_lines:
            found = differences(method, path, status, content_type, line)
            mismatches.update(f"{method} {path} {status}: {mismatch}" for mismatch in found)
            if not found:
                valid_lines.add(key)


@functools.cache
def forms():
    """Returns the API's name of each form of a command, by the words that tandemqctl takes."""
    return {tuple(typed.split()): name
            for path in (ROOT / "src/admin/commands").glob("*_commands.cpp")
            for name, typed in re.findall(r'"(.*)",\s+\.typed_as = "(.*)"', path.read_text())}


def check_ctl(words, output):
    """Checks the output of tandemqctl, if it is the JSON response of a command of the API."""
    words = [str(word) for word in words]
    if "--json" not in words or "--help" in words or not output:
        return
    names = [word for word in words if not word.startswith("-")]
    if names[:1] == ["passwd"]:  # tandemqctl composes this output itself, also without a broker.
        return
    for (*command, flag), route in forms().items():
        if names[:len(command)] == command and flag in words:
            names = route.split()
            break
    for count in (2, 1):
        path = "/v1/" + "/".join(names[:count])
        if responses := responses_of("POST", path):
            [content_type] = responses["200"]["content"]
            return check("POST", path, 200, content_type, output)


class CheckedResponse(http.client.HTTPResponse):
    """Checks a body that is read at once, and the lines of a stream."""

    route = None  # The method and the path; None if the response is not checked.
    in_pieces = False  # Whether read() has returned a part, so that the rest may lack its start.

    def check(self, body):
        content_type = self.headers.get_content_type()
        if self.route and body:
            check(*self.route, self.status, content_type, body)
        return body

    def read(self, amt=None):
        body = super().read(amt)
        self.in_pieces |= amt is not None
        if not self.in_pieces:
            is_compressed = self.headers["Content-Encoding"] == "gzip"
            self.check(gzip.decompress(body) if is_compressed else body)
        return body

    def readline(self, limit=-1):
        line = super().readline(limit)
        return self.check(line) if self.headers["Content-Type"] == ROWS and limit < 0 else line


def watch_http_client():
    """Makes each connection of http.client check its responses."""
    connection = http.client.HTTPConnection
    putrequest, getresponse = connection.putrequest, connection.getresponse

    def note_route(self, method, url, *more, **named):
        self.route = (method, url.partition("?")[0])
        return putrequest(self, method, url, *more, **named)

    def pass_route_on(self):
        on_socket = self.sock is not None and self.sock.family == socket.AF_UNIX
        response = getresponse(self)
        if response.status == 200 or not on_socket:  # The admin socket has errors of its own.
            response.route = self.route
        return response

    connection.response_class = CheckedResponse
    connection.putrequest, connection.getresponse = note_route, pass_route_on


def take_report(test):
    """Returns a message about the mismatches since the last call, or None if the test may pass."""
    found = sorted(mismatches)
    mismatches.clear()
    if not found:
        return None
    if path := os.environ.get("OPENAPI_MISMATCHES"):
        with open(path, "a") as file:
            file.write("".join(f"{mismatch}\t{test}\n" for mismatch in found))
        return None
    return "\n".join(["Responses differ from docs/openapi.json. Correct "
                      "src/admin/commands/*_commands.cpp, and run 'make docs':", *found])
