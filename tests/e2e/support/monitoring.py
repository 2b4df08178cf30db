"""Reads a daemon's metrics and health checks over HTTP."""

import http.client
import re

from support import exposition
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.wait import wait_until

ANY_PORT = "--admin.http=127.0.0.1:0"
NO_ANSWER = "does not respond in time"  # The core thread has stalled for a second.
PORT = re.compile(r"HTTP for monitoring on port (\d+) of ")


def http_port(broker):
    """Returns the port of admin.http that the daemon's log names last."""
    found = wait_until(lambda: PORT.findall(broker.log.read_text(errors="replace")),
                       "the HTTP port in the log", broker.text)
    return int(found[-1])


def ask(broker, path, method="GET"):
    connection = http.client.HTTPConnection("127.0.0.1", http_port(broker), timeout=TIMEOUT_S)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def ask_health(broker, kind):
    """Returns status and body of /health/KIND once they come from the core thread."""
    def answer():
        status, body = ask(broker, f"/health/{kind}")
        return NO_ANSWER not in body and (status, body)

    return wait_until(answer, "the health of the core thread", broker.text)


def run_health(broker, *words):
    """The same for `tandemqctl health`: returns the finished process."""
    def answer():
        done = ctl_of(broker).run("--json", "health", *words)
        return NO_ANSWER.encode() not in done.stdout + done.stderr and done

    return wait_until(answer, "the health of the core thread", broker.text)


def metrics(broker):
    """Waits for a whole page. Most metrics are missing if the core thread stalls for a second."""
    def whole_page():
        status, text = ask(broker, "/metrics")
        assert status == 200
        families = exposition.parse(text)
        return value(families, "tandemq_core_up") and families

    return wait_until(whole_page, "the metrics of the core thread", broker.text)


def value(families, name, suffix="", **labels):
    return families[name].samples[suffix, tuple(sorted(labels.items()))]


def await_no_connections(broker):
    """Waits until the connection that has probed the port of a new daemon has come and gone."""
    def is_gone():
        families = metrics(broker)
        return (value(families, "tandemq_connections_opened_total")
                and not value(families, "tandemq_connections"))

    wait_until(is_gone, "the end of all connections", broker.text)
