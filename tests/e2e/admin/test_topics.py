"""The live topic tree: values, also from the fast path, without a trace of the observer."""

import contextlib
import http.client
import json
import socket
import threading

from support.ctl import ctl_of, dropped
from support.wait import wait_until


class Stream:
    """Collects the rows of a command that never ends."""

    def __init__(self, broker, command, **arguments):
        self.connection, self.rows = http.client.HTTPConnection("localhost"), []
        self.connection.sock = socket.socket(socket.AF_UNIX)
        self.connection.sock.connect(str(broker.directory / "admin.sock"))
        self.socket = self.connection.sock.dup()
        self.connection.request("POST", "/v1/" + command.replace(" ", "/"), json.dumps(arguments))
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        with (contextlib.suppress(http.client.IncompleteRead, ConnectionError),
              self.connection.getresponse() as response):
            while (line := response.readline()).endswith(b"\n"):
                self.rows.append(json.loads(line))

    def await_row(self, **fields):
        return wait_until(lambda: next((row for row in list(self.rows)
                                        if fields.items() <= row.items()), None), str(fields))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.shutdown(socket.SHUT_RDWR)
        self.reader.join()
        self.socket.close()
        self.connection.close()


def test_an_open_branch_shows_last_values_and_its_observer_is_no_client(daemon):
    broker = daemon()
    with broker.connected(client_id="press") as press:
        press.publish("hall/state", "on", qos=1, retain=True)
        with (Stream(broker, "topics values", start=["hall/"]) as values,
              Stream(broker, "topics watch") as rates,
              Stream(broker, "topics follow", topic="hall/count") as followed):
            values.await_row(topic="hall/state", payload="on", retained=True)
            rates.await_row(topic="hall", retained_below=1)
            followed.await_row(retained=False)
            for number in range(1_000):  # A publisher this busy gets a route.
                press.publish("hall/count", str(number))
            values.await_row(topic="hall/count", payload="999", payload_bytes=3)
            followed.await_row(topic="hall/count", payload="999", publisher="press")
            followed.await_row(sampled=True)

            press.publish("top", "secret", qos=1)
            assert "payload" not in rates.await_row(topic="top", payload_bytes=6)
            assert [row["client"] for row in broker.ask_rows("clients list")] == ["press"]
            assert broker.ask("status")["subscriptions"] == 0
            assert dropped(broker) == {}
    assert broker.ask_rows("find", topics=True, text="COUNT") == [{"topic": "hall/count"}]
    # $SYS sorts first, and must not take the only row.
    assert [row["topic"] for row in ctl_of(broker).rows("topics", "list", "--limit=1")] == ["hall"]
