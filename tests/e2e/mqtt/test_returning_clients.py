"""mosquitto_sub and MQTT.js with default settings come back by themselves (docs/guides/clients.md)."""

import contextlib
import time

import pytest

from support.login_service import LONG_TIMEOUT, backend, decide, url
from support.logins import scram_line, written
from support.returning import Subscriber, await_all, mosquitto_sub, mqttjs, shared_address
from support.scale import scaled
from support.wait import wait_until
from support.wire import LOGIN

pytestmark = pytest.mark.scaled
CLIENTS = ((mosquitto_sub, 5), (mqttjs, 4))


@contextlib.contextmanager
def subscribers(directory, port, login=lambda name: LOGIN):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Subscriber(directory, make(port, login(make.__name__), version)))
               for make, version in CLIENTS]


def test_clients_return_after_switchovers(pair, tmp_path):
    cluster = pair()
    with shared_address(cluster) as port, subscribers(tmp_path, port) as clients:
        await_all(cluster.primary, clients)
        for _ in range(scaled(1, 10)):
            cluster.await_sync()
            cluster.switch_over(cluster.primary)
            await_all(cluster.primary, clients)


def test_clients_return_after_restarts_and_an_outage_of_the_login_service(daemon, tmp_path):
    passwords = written(tmp_path / "passwords", scram_line("local", "right"))
    local = {"user": "local", "password": "right"}
    with backend() as server:
        broker = daemon(url(server), LONG_TIMEOUT, f"--auth.password_file={passwords}")
        with subscribers(tmp_path, broker.port, lambda name: (name, f"{name}-password")) as clients:
            await_all(broker, clients, **local)
            for _ in range(scaled(1, 10)):
                broker.stop()
                broker.start()
                await_all(broker, clients, **local)

            broker.stop()
            server.answer, server.logins = lambda login: (503, b""), []
            broker.start()

            def attempts():
                users = [login["username"] for login in server.logins]
                return min(users.count(make.__name__) for make, _ in CLIENTS)

            wait_until(lambda: attempts() >= 2, "a second attempt for each client", broker.text)
            assert "it responds with HTTP 503" in str(broker.ask_rows("problems"))
            time.sleep(scaled(0, 20))  # The length of the outage.
            server.answer = decide
            await_all(broker, clients, **local)
