"""Reads a daemon's metrics and health checks over HTTP."""

import http.client
import re

from support import exposition
from support.client import TIMEOUT_S
from support.wait import wait_until

ANY_PORT = "--admin.http=127.0.0.1:0"
PORT = re.compile(r"HTTP for monitoring on port (\d+) of ")


def http_port(one):
    """Of the daemon's present life: the last that its log names."""
    found = []
    wait_until(lambda: found.extend(PORT.findall(one.log.read_text(errors="replace"))) or found)
    return int(found[-1])


def ask(one, path, method="GET"):
    connection = http.client.HTTPConnection("127.0.0.1", http_port(one), timeout=TIMEOUT_S)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def metrics(one):
    status, text = ask(one, "/metrics")
    assert status == 200
    return exposition.parse(text)


def value(families, name, suffix="", **labels):
    return families[name].samples[suffix, tuple(sorted(labels.items()))]
