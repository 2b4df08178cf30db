"""A bridge named "west": its settings, its state, and the brokers at its other end."""

import pytest

from support.bridged import Address, Edge
from support.ctl import ctl_of
from support.ports import free_port
from support.profile import PASSWORD, USER
from support.wait import wait_until
from support.wire import V5

READER = {"client_id": "reader", "clean": False, "props": {"session_expiry": 1000}}
RIGHTS = "topic read #\ntopic write ok/#\n"


def login_lines(directory):
    """The settings with which a bridge logs in at a site that has the strict profile."""
    password = directory / "plant.password"
    if not password.exists():  # A running bridge may be reading it.
        password.write_text(f"{PASSWORD}\n")
    return [f"user = {USER}", f"password_file = {password}"]


def write_bridge(path, port, *rows, more=(), scheme="mqtt", query=""):
    """Writes a file with the bridge "west". `rows` are its topic lines, `more` further settings."""
    login = [] if any(line.startswith("user") for line in more) else login_lines(path.parent)
    path.write_text("\n".join(["[west]", f"address = {scheme}://127.0.0.1:{port}{query}", *more,
                               *(f"topic = {row}" for row in rows), *login]) + "\n")
    return path


def listed(broker):
    """Returns the row of the bridge, or None. The command fails while the bridges are busy."""
    rows = wait_until(lambda: broker.ask_rows("bridge list"), "'bridge list'", broker.text)
    return next((row for row in rows if row.get("name") == "west"), None)


def bridge_of(broker):
    return wait_until(lambda: listed(broker), "the bridge to be listed", broker.text)


def await_connected(broker):
    wait_until(lambda: bridge_of(broker)["state"] == "connected", "the bridge", broker.text)


def show(broker):
    return wait_until(lambda: broker.ask("bridge show", name="west"), "'bridge show'", broker.text)


def act(broker, *words):
    return ctl_of(broker).record("bridge", *words, "west")


def pause(broker):
    act(broker, "pause")
    wait_until(lambda: bridge_of(broker)["state"] == "paused", "the pause", broker.text)


@pytest.fixture(name="edge")
def fixture_edge(tmp_path):
    (tmp_path / "edge").mkdir()
    edge = Edge(tmp_path / "edge", None)
    yield edge
    edge.stop()


@pytest.fixture(name="strict")
def strict_hub(daemon, tmp_path):
    """A hub where clients publish below ok/ only, the address by which they come, a subscriber."""
    rights = tmp_path / "rights"
    rights.write_text(RIGHTS)
    ws = free_port()
    hub = daemon(f"--auth.acl_file={rights}", f"--listener=ws://127.0.0.1:{ws}")
    hub.ws = ws
    address = Address(hub)
    with hub.connected(V5) as watcher:
        watcher.subscribe(("ok/#", 1))
        yield hub, address, watcher
    address.close()


def expect_ten(strict, client_count=1):
    hub, address, watcher = strict
    for n in range(10):
        watcher.take(str(n))
    wait_until(lambda: address.links, "the link to be listed")
    assert len(address.links) == client_count, "it has connected again"
    wait_until(lambda: "The message was acknowledged and dropped" in hub.text(), "a line in the log")
