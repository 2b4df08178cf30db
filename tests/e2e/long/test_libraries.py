"""Client libraries that must be built first: lwIP, Boost.MQTT5 and FuseSource."""

import contextlib
import fcntl
import pathlib
import re
import select
import shutil
import struct
import subprocess

import pytest

from support import wire
from support.balanced import RELAY, SESSION, Backends, await_ready
from support.netns import Network
from support.other_brokers import INSTALLED
from support.paths import SUPPORT
from support.ports import free_port
from support.wait import TIMEOUT_S

pytestmark = [pytest.mark.once, pytest.mark.timeout(900)]

SOURCES = SUPPORT / "libraries"
LWIP_OPTIONS = {"NO_SYS": 1, "SYS_LIGHTWEIGHT_PROT": 0, "LWIP_SOCKET": 0, "LWIP_NETCONN": 0,
                "LWIP_ARP": 0, "MEM_LIBC_MALLOC": 1, "MEMP_MEM_MALLOC": 1, "MEM_ALIGNMENT": 8}
TUNSETIFF, IFF_TUN_WITHOUT_INFO = 0x400454CA, 0x1001
RETAINED = 1000
FAILOVERS, MESSAGES_BETWEEN = 6, 1500


def run(*command, **options):
    return subprocess.run(list(map(str, command)), check=True, **options)


def debian_source(directory, package):
    """Unpacks a source package, and returns its directory. Leaves apt's settings as they are."""
    (directory / "lists/partial").mkdir(parents=True)
    (directory / "parts").mkdir()
    apt = pathlib.Path("/etc/apt")
    for path in (*apt.glob("sources.list"), *apt.glob("sources.list.d/*")):
        (directory / "parts" / path.name).write_text(
            re.sub(r"(?m)^(Types: )?deb(?=\s)", r"\1deb-src", path.read_text()))
    for words in (["update"], ["source", package]):
        run("apt-get", "-qq", "-oDir::Etc::SourceList=/dev/null", "-oAPT::Sandbox::User=root",
            f"-oDir::Etc::SourceParts={directory}/parts", f"-oDir::State::Lists={directory}/lists",
            *words, cwd=directory)
    return next(directory.glob(f"{package}-*"))


def build_lwip(directory):
    """Compiles Debian's source, because its library lacks the MQTT client."""
    source = debian_source(directory, "lwip") / "src"
    (directory / "arch").mkdir()
    (directory / "arch/cc.h").write_text("#include <stdlib.h>\n#define LWIP_RAND rand\n")
    (directory / "lwipopts.h").write_text(
        "".join(f"#define {name} {value}\n" for name, value in LWIP_OPTIONS.items()))
    run("gcc", "-o", directory / "device", f"-I{directory}", f"-I{source}/include",
        SOURCES / "lwip_device.c", source / "apps/mqtt/mqtt.c", *source.glob("core/*.c"),
        *source.glob("core/ipv4/*.c"))
    return directory / "device"


@contextlib.contextmanager
def tun_interface():
    """Moves the test into a network namespace, and yields the far end of its TUN interface."""
    with (contextlib.closing(Network()) as network, network.inside("switch"),
          open("/dev/net/tun", "r+b", buffering=0) as tun):
        fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"device", IFF_TUN_WITHOUT_INFO))
        network.ip("switch", "addr add 192.0.2.1 peer 192.0.2.2 dev device", "link set device up")
        yield tun


def test_lwip_is_told_of_separate_packets_and_then_gets_a_burst(pair, tmp_path):
    device = build_lwip(tmp_path)
    ports = {name: (free_port(), free_port()) for name in "ab"}
    with tun_interface() as tun:
        def received(port):
            return int(run(device, port, *wire.LOGIN, RETAINED, stdin=tun, capture_output=True,
                           timeout=TIMEOUT_S).stdout)

        cluster = pair(RELAY, own=lambda name: [
            f"--listener=mqtt://192.0.2.1:{ports[name][0]}",
            f"--listener=mqtt://192.0.2.1:{ports[name][1]}?separate_packets=true"])
        await_ready(cluster)
        with cluster.connected() as publisher:
            for number in range(RETAINED):
                publisher.publish(f"plant/line/{number}/temperature", "21.5", 1, retain=True)
        joined = [received(ports["a"][0]) for _ in range(3)]
        print(f"of {RETAINED} retained messages, without separate_packets: {joined}")
        assert max(joined) < RETAINED
        cluster.until(lambda: "lwIP" in cluster.primary.problem("closes_in_burst"), "the problem")
        assert [received(ports[name][1]) for name in "ab"] == [RETAINED, RETAINED]
        cluster.stop()


def boost(directory):
    prefix = INSTALLED / "boost-1.88"
    if not (prefix / "installed").exists():
        assert shutil.which("micromamba"), "install micromamba: Boost 1.88 is from conda-forge"
        run("micromamba", "create", "-q", "-y", "-p", prefix, "--override-channels", "-c",
            "conda-forge", "libboost-headers=1.88")
        (prefix / "installed").touch()
    run("g++", "-o", directory / "boost", f"-I{prefix}/include", SOURCES / "boost_subscriber.cpp")
    return [directory / "boost"]


def fusesource(_):
    jars = ("mqtt-client", "hawtbuf", "hawtdispatch", "hawtdispatch-transport")
    return ["java", "-cp", ":".join(f"/usr/share/java/{name}.jar" for name in jars),
            SOURCES / "FuseSubscriber.java"]


def queue_backlog(broker, count):
    """Queues numbered QoS 2 messages. They are so long that the subscriber's pipe holds few."""
    with broker.connected(wire.V5, "library", **SESSION) as subscriber:
        subscriber.subscribe(("numbers", 2))
        subscriber.disconnect()
    with broker.connected() as publisher:
        for first in range(0, count, 100):
            for offset in range(100):
                publisher.send(wire.publish("numbers", f"{first + offset:0100}", 2, offset + 1))
            for packet in [publisher.expect(wire.PUBREC) for _ in range(100)]:
                publisher.send(wire.ack(wire.PUBREL, packet.packet_id))
            for _ in range(100):
                publisher.expect(wire.PUBCOMP)


@pytest.mark.parametrize("library", [boost, fusesource])
def test_a_qos_2_subscriber_gets_every_message_through_failovers(pair, tmp_path, library):
    command, backends = library(tmp_path), Backends()
    cluster = pair(RELAY, own=backends.options)
    await_ready(cluster)
    count = (FAILOVERS + 1) * MESSAGES_BETWEEN
    queue_backlog(cluster, count)
    missing, numbers = set(range(count)), []
    with (backends.balancer(tmp_path, route=None) as balancer,
          subprocess.Popen([*command, str(balancer.port), *wire.LOGIN], stdout=subprocess.PIPE,
                           bufsize=0) as subscriber):
        try:
            while missing:
                assert select.select([subscriber.stdout], [], [], TIMEOUT_S)[0], (
                    f"{len(missing)} of {count} messages are missing, from {min(missing)}")
                numbers.append(int(subscriber.stdout.readline()))
                missing.discard(numbers[-1])
                if len(numbers) in range(MESSAGES_BETWEEN, count, MESSAGES_BETWEEN):
                    cluster.kill()
                    cluster.launch()
                    await_ready(cluster)
        finally:
            subscriber.kill()
    print(f"{library.__name__}: {count} messages, {len(numbers) - count} doubled")
    if library is boost:  # FuseSource delivers some twice, see docs/guides/clients.md.
        assert len(numbers) == count
