"""Calls the commands of a daemon on its admin socket, as tandemqctl does. Starting tandemqctl costs
17 ms of CPU, which is too much for polling."""

import http.client
import json
import socket

TIMEOUT_S = 30


def is_open(path):
    """Returns whether the socket accepts connections. Unlike a call, this leaves no audit line."""
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(str(path)) == 0


def call(path, command, arguments):
    """Returns the lines of the response as JSON values; None if the daemon is not there or refuses.
    `command` is a name such as "store info"."""
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(TIMEOUT_S)
        try:
            connection.sock.connect(str(path))
            connection.request("POST", "/v1/" + command.replace(" ", "/"),
                               json.dumps(arguments).encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            body = response.read()
        except (FileNotFoundError, ConnectionError, http.client.IncompleteRead):
            return None
    return [json.loads(line) for line in body.splitlines()] if response.status == 200 else None
