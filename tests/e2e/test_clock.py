"""A clock that is set, or wrong, costs nobody a session or a message: what expires does so after the
time that has passed."""

import json
import subprocess
import time

import pytest

from support.paths import CTL, SUPPORT

SOURCE = SUPPORT / "wall_clock.cpp"
DAY_S = 86_400
LASTING = {"clean": False, "props": {"session_expiry": 600}}


@pytest.fixture(scope="module")
def library(tmp_path_factory):
    path = tmp_path_factory.mktemp("clock") / "wall_clock.so"
    subprocess.run(["g++", "-shared", "-fPIC", "-O2", "-o", path, SOURCE], check=True)
    return path


def restart_ahead(node, library, ahead_s):
    """With a wall clock of its own; returns what sets that."""
    clock = node.folder / "wall_clock"
    clock.write_text(str(ahead_s))
    node.stop()
    node.wrapper = ["env", f"LD_PRELOAD={library}", f"WALL_CLOCK={clock}"]
    node.begin()
    return lambda seconds: clock.write_text(str(seconds))


def ctl(node, *words):
    return subprocess.run([CTL, f"--socket={node.folder / 'admin.sock'}", "--json", *words],
                          capture_output=True, text=True, check=True).stdout


def leave_a_message(node):
    with node.connected(client_id="pump", **LASTING) as pump:
        pump.subscribe(("valve", 1))
        pump.disconnect()
    with node.connected() as sender:
        sender.publish("valve", "open", 1, 1, props={"message_expiry": 600})
        sender.disconnect()


def fetch_it(node):
    with node.client() as pump:
        assert pump.connect("pump", **LASTING).session_present
        pump.take("open", qos=1, dup=False)
        pump.disconnect()


@pytest.mark.parametrize("ahead_s", [-DAY_S, DAY_S])
def test_a_clock_that_is_set_right_lets_nothing_expire(daemon, library, ahead_s):
    node = daemon()
    set_clock = restart_ahead(node, library, ahead_s)
    leave_a_message(node)
    set_clock(0)
    node.await_text("the clock of this machine was set")
    shown = json.loads(ctl(node, "sessions", "show", "pump"))
    assert abs(shown["suspended_at"] / 1000 - time.time()) < 60, shown
    file = str(node.folder / "export")
    ctl(node, "export", f"--file={file}")
    ctl(node, "sessions", "delete", "pump")
    ctl(node, "import", file)
    node.restart()
    fetch_it(node)


def test_a_standby_goes_by_the_time_of_its_primary(pair, library):
    one = pair(policy="heartbeat")
    one.await_sync()
    leave_a_message(one)
    restart_ahead(one.standby, library, DAY_S)
    one.until(lambda: one.standby.says("from that of the primary, by which it goes now"), "the time")
    one.await_sync()
    one.primary.kill()
    fetch_it(one.await_takeover())
