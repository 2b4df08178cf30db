"""`make run`, by its script: what a newcomer sees, pastes, and reads when something is in the way.
Each test has a loopback of its own, so that the usual ports are free."""

import json
import os
import shutil
import signal

import pytest

from support.first_pages import readme_failover
from support.paths import CTL
from support.wait import wait_until

pytestmark = pytest.mark.once

MESSAGE = "hall/3/temperature 21.5\n"
CURL = "curl -fsS --noproxy '*' -b cookies -c cookies -H 'X-Tandemq: 1'"


def sign_in(script, link):
    """Signs in with the link, and returns a function that returns the status at its address."""
    address, code = link.split("#")
    script.paste(f"""{CURL} --json '{{"code": "{code}"}}' {address}v1/login""")
    return lambda: json.loads(script.paste(f"{CURL} --json {{}} {address}v1/status"))


def test_the_failover_that_a_pair_prints_and_readme_shows_can_be_pasted(run, tmp_path):
    first = run()
    assert first.paste(first.printed_commands()).endswith(MESSAGE)
    taken = run(beside=first, RUN_PORT="1884").error()
    assert taken.startswith("Port 1884 is in use.") and taken.endswith("RUN_PORT=1894"), taken
    assert "is already running" in run(beside=first, RUN_PORT="1894").error()
    first.stop()
    again = run()  # Node b has the newer data, and must hand over to node a.
    assert again.printed_commands().endswith(readme_failover())
    assert again.paste(readme_failover()).endswith(MESSAGE)
    again.stop(signal.SIGINT)
    assert not list(tmp_path.glob("run/*.pid"))


def test_killed_nodes_return_and_the_console_and_both_ports_follow_the_primary(run):
    script = run(RUN_PORT="2883", RUN_RESTART_DELAY="1")
    status = sign_in(script, script.link())
    for count, victims in enumerate(("a", "b", "b", "[ab]"), 1):
        script.paste(f"kill -9 $(cat run/{victims}.pid)")
        primary = script.await_text(r"in sync again.*run/(.)\.pid", count)
        assert status()["node"] == primary
        for sender, receiver in ((2883, 2884), (2884, 2883)):
            assert script.paste(f"mosquitto_pub -p {sender} -q 1 -r -t port -m {sender}\n"
                                f"mosquitto_sub -p {receiver} -t port -C 1") == f"{sender}\n"
    wait_until(lambda: status()["connections"] == 5, "the devices to return", status)
    script.stop(signal.SIGHUP)


def test_a_single_broker(run):
    script = run(NODES="1", RUN_PORT="2883")
    status = sign_in(script, script.link())
    wait_until(lambda: status()["queued"] > 5, "a queue for the offline subscriber", status)
    assert script.paste(script.printed_commands()) == MESSAGE
    script.stop()


def test_enter_prints_a_new_link_and_the_devices_can_be_turned_off(run):
    script = run(NODES="1", DEVICES="0")
    sign_in(script, script.link())
    os.write(script.keyboard, b"\n")
    assert sign_in(script, script.link(2))()["sessions"] == 0
    assert "devices" not in script.text()
    script.stop()


def test_a_pair_runs_without_mosquitto_clients_and_perl(run, tmp_path):
    (tmp_path / "bin").mkdir()
    for tool in ("base64 bash cat dirname env grep head ip mkdir openssl rm sh sleep "
                 "unshare").split():
        (tmp_path / "bin" / tool).symlink_to(shutil.which(tool))
    script = run(PATH=str(tmp_path / "bin"))
    assert sign_in(script, script.link())()["node"] == "b"
    assert "no simulated devices" in script.text() and "node b only" in script.text()
    script.stop()


def test_a_node_that_cannot_restart_ends_the_pair(run):
    script = run(DEVICES="0", RUN_RESTART_DELAY="0")
    script.link()
    script.paste("rm run/secret; kill -9 $(cat run/b.pid)")
    assert script.error() == "Node b has failed. See the log above."
    assert "run/secret" in script.text()


def test_a_node_that_cannot_start_ends_the_pair(run, tmp_path):
    (tmp_path / "run/b/node.state").mkdir(parents=True)
    demo = run()
    assert demo.error() == "Node b could not start. See the log above."
    assert "b | " in demo.text() and "A pair is running" not in demo.text()


def test_a_node_that_hangs_at_its_start_ends_the_pair(run, tmp_path):
    (tmp_path / "build").unlink()
    programs = tmp_path / "build/release"
    programs.mkdir(parents=True)
    (programs / "tandemqctl").symlink_to(CTL)
    (programs / "tandemqd").write_text("#!/bin/sh\ntrap '' TERM\nexec sleep infinity\n")
    (programs / "tandemqd").chmod(0o755)
    assert run(RUN_TIMEOUT="1").error().startswith("Node a has not started within 1 s.")
