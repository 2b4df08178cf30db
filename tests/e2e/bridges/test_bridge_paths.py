"""Several paths lead to one site: each takes a message once."""

import collections

from support.bridged import Edge
from support.bridges import login_lines
from support.client import Client
from support.ctl import Ctl
from support.monitoring import ANY_PORT, metrics, value
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5

ROUNDS = 30


def start(daemon, directory, name, port, *others, rows=("t/# both 2", "state/# both 1"), options=()):
    """A site with a bridge to each of the other ports."""
    lines = []
    for other in others:
        lines += [f"[to{other}]", f"address = mqtt://127.0.0.1:{other}",
                  *(f"topic = {row}" for row in rows), *login_lines(directory)]
    file = directory / f"{name}.conf"
    file.write_text("\n".join(lines) + "\n")
    return daemon(f"--bridge.file={file}", f"--listener=mqtt://127.0.0.1:{port}",
                  f"--cluster.id={name}", ANY_PORT, *options)


def bridges(broker):
    """Each site has a bridge, but the command fails while the bridges are too busy to respond."""
    return wait_until(lambda: [row for row in broker.ask_rows("bridge list") or []
                               if "name" in row],
                      "the bridges to be listed", broker.text)


def await_bridges(sites):
    wait_until(lambda: all(row["state"] == "connected" for site in sites for row in bridges(site)),
               "the bridges", lambda: "\n".join(site.text() for site in sites))


def await_empty(sites):
    wait_until(lambda: all(row["queued"] == 0 for site in sites for row in bridges(site)),
               "the end of what waits", lambda: str([bridges(site) for site in sites]))


def check_once(sites):
    """Checks that messages published at one site arrive at each site once and in order."""
    readers = [site.connected(V5) for site in sites]
    for reader in readers:
        reader.subscribe(("t/#", 2), ("state/#", 1))
    for qos in (1, 2, 0):
        for number, broker in enumerate(sites):
            with broker.connected(V5) as device:
                for n in range(ROUNDS if qos else 1):
                    device.publish(f"t/{number}", f"{qos} {n}", qos, n + 1)
        for reader in readers:
            got = collections.defaultdict(list)
            for _ in range(len(sites) * (ROUNDS if qos else 1)):
                message = reader.take()
                got[message.topic].append(message.payload)
            wanted = [b"%d %d" % (qos, n) for n in range(ROUNDS if qos else 1)]
            assert got == {f"t/{number}": wanted for number in range(len(sites))}
    with sites[0].connected(V5) as device:
        device.publish("state/a", "new", 1, retain=True)
    for reader in readers:
        reader.take("new", topic="state/a")
    await_empty(sites)
    for reader in readers:
        reader.expect_silence()
        reader.drop()
    for broker in sites:
        with broker.connected(V5) as late:
            late.subscribe(("state/#", 1))
            late.take("new", topic="state/a")


def test_a_ring_of_three_sites_takes_each_message_once(daemon, tmp_path):
    ports = [free_port() for _ in range(3)]
    sites = [start(daemon, tmp_path, f"site{i}", ports[i], ports[(i + 1) % 3]) for i in range(3)]
    await_bridges(sites)
    check_once(sites)
    assert sum(value(metrics(site), "tandemq_messages_duplicate_total") for site in sites) > 0
    assert any(row["duplicates"] > 0 for site in sites for row in bridges(site))


def test_a_ring_without_trust_loses_nothing_and_comes_to_rest(daemon, tmp_path):
    """As after an upgrade, before auth.trust is added."""
    ports = [free_port() for _ in range(3)]
    sites = [start(daemon, tmp_path, f"site{i}", ports[i], ports[(i + 1) % 3],
                   options=["--auth.trust="]) for i in range(3)]
    await_bridges(sites)
    readers = [site.connected(V5) for site in sites]
    for reader in readers:
        reader.subscribe(("t/#", 1))
    with sites[0].connected(V5) as device:
        device.publish("t/a", "x", 1)
    for reader in readers:
        reader.take("x")
    await_empty(sites)
    readers[0].expect_silence()
    for broker, reader in zip(sites, readers):
        reader.drop()
        problems = Ctl(broker.directory / "admin.sock").run("problems").stdout.decode()
        assert "'auth.trust = bridge user plant'" in " ".join(problems.split())


def test_bridges_in_both_directions_take_each_message_once(daemon, tmp_path):
    ports = [free_port(), free_port()]
    sites = [start(daemon, tmp_path, f"site{i}", ports[i], ports[1 - i]) for i in range(2)]
    await_bridges(sites)
    check_once(sites)
    # A path that comes late brings nothing twice, also after a restart.
    with sites[1].connected(V5, "late", clean=False, props={"session_expiry": 1000}) as reader:
        reader.subscribe(("t/#", 2))
        name = bridges(sites[0])[0]["name"]
        Ctl(sites[0].directory / "admin.sock").record("bridge", "pause", name)
        with sites[0].connected(V5) as device:
            device.publish("t/late", "once", 2)
        reader.take("once")
        reader.ping()
        reader.publish("behind", "it", 1, retain=True)  # Now the PUBCOMP is on the disk, too.
    sites[1].restart()
    Ctl(sites[0].directory / "admin.sock").record("bridge", "resume", name)
    await_bridges(sites)
    await_empty(sites)
    with sites[1].connected(V5, "late", clean=False, props={"session_expiry": 1000}) as reader:
        reader.expect_silence()


def test_a_ring_through_mqtt_3_is_found_and_cut(daemon, tmp_path):
    """Properties end at a Mosquitto whose bridge speaks 3.1.1."""
    ports = [free_port(), free_port()]
    edge = Edge(tmp_path, ports[0], "topic t/# out 1", "bridge_protocol_version mqttv311")
    try:
        first = start(daemon, tmp_path, "first", ports[0], ports[1], rows=("t/# out 1",))
        second = start(daemon, tmp_path, "second", ports[1], edge.port, rows=("t/# out 1",))
        await_bridges((first, second))
        wait_until(lambda: any(row["client"].endswith("site") for row in first.ask_rows("clients list")),
                   "the bridge of Mosquitto", edge.text)
        with first.connected(V5) as device, Client(edge.port) as there:
            there.connect()
            there.subscribe(("t/#", 1))
            device.publish("t/a", "round", 1)
            wait_until(lambda: any(row.get("kind") == "bridge_loop" for row in first.ask_rows("problems")),
                       "the problem", first.text)
            await_empty((first, second))
            device.publish("t/a", "once more", 1)
            while there.take().payload != b"once more":
                pass
            there.expect_silence()
    finally:
        edge.stop()
