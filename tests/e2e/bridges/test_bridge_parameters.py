"""Replies, shared lines, the local state, server names, and mistakes in a bridge's settings."""

import contextlib

import pytest

from support.bridged import Address, retained_of
from support.bridges import act, await_connected, bridge_of, write_bridge
from support.certificates import Authority
from support.ctl import ctl_of
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5


def bridged(daemon, tmp_path, port, *rows, **options):
    return daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', port, *rows, **options)}")


def is_down(broker):
    rows = wait_until(lambda: broker.ask_rows("problems"), "'problems'", broker.text)
    return any(row.get("kind") == "bridge_down" and not row["resolved"] for row in rows)


def test_a_response_topic_is_unchanged_by_default(daemon, edge, tmp_path):
    broker = bridged(daemon, tmp_path, edge.port, "# both 1 here/ there/")
    await_connected(broker)
    with broker.connected(V5) as asker, edge.connected(V5) as service:
        service.subscribe("there/ask")
        asker.publish("here/ask", "?", 1, props={"response_topic": "here/reply"})
        assert service.take("?").props["response_topic"] == "here/reply", "[MQTT-3.3.2-15]"


def test_replies_return_in_both_directions_on_request(daemon, edge, tmp_path):
    broker = bridged(daemon, tmp_path, edge.port, "# both 1 here/ there/",
                     more=["map_response_topic = true"])
    await_connected(broker)
    sites = {"here": broker, "there": edge}
    for near, far in (("here", "there"), ("there", "here")):
        with sites[near].connected(V5) as asker, sites[far].connected(V5) as service:
            asker.subscribe(f"{near}/reply")
            service.subscribe(f"{far}/ask")
            asker.publish(f"{near}/ask", "?", props={"response_topic": f"{near}/reply"})
            service.publish(service.take("?").props["response_topic"], "!")
            asker.take("!")


@pytest.mark.parametrize("protocol", ["auto", "3.1.1"])
def test_a_shared_line_takes_its_share_after_a_remote_restart(daemon, edge, tmp_path, protocol):
    broker = bridged(daemon, tmp_path, edge.port, "jobs in 1 hub/ $share/g/", "other in 1",
                     more=[f"protocol = {protocol}"])
    await_connected(broker)
    assert "'$share/g.test/jobs' is granted" in ctl_of(broker).text("--json", "bridge", "test",
                                                                    "west")
    edge.stop()
    wait_until(lambda: bridge_of(broker)["state"] != "connected", "the outage", broker.text)
    edge.start()
    await_connected(broker)
    with broker.connected(V5) as here, edge.connected(V5) as member, edge.connected(V5) as sender:
        here.subscribe("hub/jobs")
        member.subscribe("$share/g/jobs")
        for number in range(10):
            sender.publish("jobs", str(number), 1)
        taken = [int(client.take().payload) for client in (here, member) for _ in range(5)]
        assert sorted(taken) == list(range(10))


def test_a_local_state_is_0_before_the_first_connection(daemon, edge, tmp_path):
    edge.stop()
    broker = bridged(daemon, tmp_path, edge.port, "t out 1",
                     more=["state_topic = state/up", "state_local_only = true"])
    wait_until(lambda: retained_of(broker.port) == {"state/up": b"0"}, "the first state",
               broker.text)
    edge.start()
    wait_until(lambda: retained_of(broker.port) == {"state/up": b"1"}, "the connection",
               broker.text)
    act(broker, "pause")
    wait_until(lambda: retained_of(broker.port) == {"state/up": b"0"}, "the last state",
               broker.text)
    assert not retained_of(edge.port)


@pytest.mark.parametrize("remedy", ["start", "remove"])
def test_bridge_down_ends_with_its_fault(daemon, edge, tmp_path, remedy):
    edge.stop()
    broker = bridged(daemon, tmp_path, edge.port, "t out 1")
    wait_until(lambda: is_down(broker), "the problem", broker.text)
    if remedy == "start":
        edge.start()
        await_connected(broker)
    else:
        act(broker, "delete")
    wait_until(lambda: not is_down(broker), "the end of the problem", broker.text, 30)


def test_a_bridge_to_this_broker_fails_its_test(daemon, tmp_path):
    broker = daemon()
    with contextlib.closing(Address(broker)) as proxy:
        for port, more in ((broker.port, []),
                           (proxy.port, ["protocol = 3.1.1", "try_private = false"])):
            file = write_bridge(tmp_path / "b.conf", port, "t out 1", more=more)
            ctl_of(broker).text("config", "apply", "--bridges", file)
            done = ctl_of(broker).run("bridge", "test", "west")
            assert done.returncode == 1 and b"this broker itself" in done.stderr, done


def test_a_repeated_key_and_a_password_without_a_user_are_named(daemon, tmp_path):
    ctl, file = ctl_of(daemon()), tmp_path / "b.conf"
    for lines, error in (("user = a\nuser = b", "'user' twice"), ("password_file = /p", "no user")):
        file.write_text(f"[west]\naddress = mqtt://127.0.0.1:1\ntopic = t out 1\n{lines}\n")
        assert error in ctl.refused("config", "apply", "--bridges", file)


@pytest.mark.parametrize("name", ["hub.example", "192.0.2.7"])
def test_server_name_accepts_one_name_from_one_authority(daemon, mosquitto, tmp_path, name):
    authority, port = Authority(tmp_path / "authority"), free_port()
    server, other = authority.issue(name, san=None), Authority(tmp_path / "other" / "authority")
    mosquitto("allow_anonymous true", f"listener {port} 127.0.0.1", f"certfile {server.cert}",
              f"keyfile {server.key}")
    ctl = ctl_of(daemon())
    for query, error in ((f"?ca={authority.pem}", f"is issued for '{name}'"),
                         (f"?ca={authority.pem}&server_name={name}1", "does not match"),
                         (f"?ca={other.pem}&server_name={name}", "certificate is refused"),
                         (f"?ca={authority.pem}&server_name={name}", "")):
        ctl.text("config", "apply", "--bridges",
                 write_bridge(tmp_path / "b.conf", port, "t out 1", scheme="mqtts", query=query))
        done = ctl.run("bridge", "test", "west")
        assert done.returncode == bool(error) and error in done.stderr.decode(), done
