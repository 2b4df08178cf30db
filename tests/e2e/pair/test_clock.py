"""A clock that is set, or wrong, costs nobody a session or a message: what expires does so after
the time that has passed."""

import subprocess
import time

import pytest

from support.certificates import PAST, Authority
from support.ctl import ctl_of
from support.paths import SUPPORT
from support.ports import free_port

SOURCE = SUPPORT / "wall_clock.cpp"
DAY_S = 86_400
SLACK_S = 30
PERSISTENT = {"clean": False, "props": {"session_expiry": 600}}


@pytest.fixture
def library(tmp_path):
    path = tmp_path / "wall_clock.so"
    subprocess.run(["g++", "-shared", "-fPIC", "-O2", "-o", path, SOURCE], check=True)
    return path


def restart_ahead(node, library, ahead_s):
    """With a wall clock of its own; returns what sets that."""
    clock = node.directory / "wall_clock"
    clock.write_text(str(ahead_s))
    node.stop()
    node.wrapper = ["env", f"LD_PRELOAD={library}", f"WALL_CLOCK={clock}"]
    node.begin()
    return lambda seconds: clock.write_text(str(seconds))


def leave_a_message(node):
    with node.connected(client_id="pump", **PERSISTENT) as pump:
        pump.subscribe(("valve", 1))
        pump.disconnect()
    with node.connected() as sender:
        sender.publish("valve", "open", 1, 1, props={"message_expiry": 600})
        sender.disconnect()


def fetch_it(node):
    with node.client() as pump:
        assert pump.connect("pump", **PERSISTENT).session_present
        pump.take("open", qos=1, dup=False)
        pump.disconnect()


@pytest.mark.parametrize("ahead_s", [-DAY_S, DAY_S])
def test_a_clock_that_is_set_right_lets_nothing_expire(daemon, library, ahead_s):
    node = daemon()
    set_clock = restart_ahead(node, library, ahead_s)
    began = time.time()
    leave_a_message(node)
    set_clock(0)
    node.await_text("the clock of this machine was set")
    ctl = ctl_of(node)
    shown = ctl.record("clients", "show", "pump")
    assert began - SLACK_S < shown["suspended_at"] / 1000 < time.time() + SLACK_S, shown
    file = str(node.directory / "export")
    ctl.text("export", f"--file={file}")
    ctl.text("sessions", "delete", "pump", "--force")
    ctl.text("import", file)
    node.restart()
    fetch_it(node)


def test_a_standby_goes_by_the_time_of_its_primary(pair, library):
    cluster = pair(policy="heartbeat")
    cluster.await_sync()
    leave_a_message(cluster)
    restart_ahead(cluster.standby, library, DAY_S)
    cluster.standby.await_text("from the primary's, which it follows from now on")
    cluster.await_sync()
    cluster.primary.kill()
    fetch_it(cluster.await_takeover())


@pytest.mark.once
def test_an_expired_certificate_is_renewed_only_if_both_clocks_agree(pair, library, tmp_path):
    authority, config = Authority(tmp_path / "pair"), tmp_path / "tandemq.conf"
    (tmp_path / "pair/ca.crt").write_text(authority.pem.read_text())
    expired = authority.issue("own", dates=PAST)
    url = f"mqtts://127.0.0.1:{free_port()}?cert={expired.cert}&key={expired.key}"
    config.write_text(f"listener = {url}\n")
    nodes = pair(own=lambda name: [f"--listener={url}"] if name == "a" else [])
    ctl, renewal = ctl_of(nodes.primary), ("tls", "issue", "--if-due", f"--config={config}")

    def set_standby_ahead(days):
        restart_ahead(nodes.standby, library, days * DAY_S)
        nodes.await_sync()
        nodes.until(lambda: nodes.primary.status()["peer"].get("clock_offset_ms") ==
                    pytest.approx(days * DAY_S * 1000, abs=SLACK_S * 1000), "the standby's time")

    set_standby_ahead(1)
    assert "the clock may be wrong" in ctl.refused(*renewal)
    set_standby_ahead(0)
    assert [row["certificate"] for row in ctl.rows(*renewal)] == [str(expired.cert)]
