"""`make image`: the form of the images, and their content in namespaces. long/test_docker.py has
the real container runtimes."""

import gzip
import hashlib
import json
import os
import pathlib
import re
import shutil
import socket
import struct
import threading

import pytest

from support import netns, wire
from support.capabilities import OTHER_USER, require
from support.client import Client
from support.image import Container, Image, image_file
from support.kafka_remote import RemoteKafka
from support.kafka_standin_session import USER as KAFKA_USER
from support.mosquitto_conf import encoded
from support.paths import ROOT
from support.wait import TIMEOUT_S, wait_until

pytestmark = pytest.mark.xdist_group("static")  # One worker runs make.

SIZES_MAX = {"tandemq": 30_000_000, "tandemq-keepalived": 40_000_000, "tandemq-kafka": 12_000_000}
PROGRAMS = {"tandemq": {"tandemqd", "tandemqctl"}, "tandemq-kafka": {"tandemq-kafka"},
            "tandemq-keepalived": {"tandemqd", "tandemqctl", "keepalived"}}
USERS = {"TANDEMQ_USERS": ":".join(wire.LOGIN)}
NAMES = {"mq-0.test": "a", "mq-1.test": "b"}  # With their hosts.
WAIT = "--timeout=60s"


@pytest.fixture(scope="module")
def images(scratch):
    require(OTHER_USER)  # Unpacking gives files to user 1883.
    return {name: Image(image_file(name), pathlib.Path(scratch, name)) for name in SIZES_MAX}


@pytest.fixture
def network(tmp_path):  # Naming tmp_path makes pytest end the containers before it removes files.
    made = netns.Network()
    yield made
    made.close()


def connected(network, host, login=wire.LOGIN):
    with network.inside("client"):
        client = Client(netns.MQTT_PORT, host=netns.address("clients", host), login=login)
    client.connect()
    return client


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


@pytest.mark.parametrize("name", SIZES_MAX)
def test_an_image_is_small_and_has_the_right_digests_and_tags(images, name):
    image = images[name]
    assert image.file.stat().st_size <= SIZES_MAX[name]
    layers = image.manifest["layers"]
    for part in (*image.index["manifests"], image.manifest["config"], *layers):
        assert (digest_of(image.blob(part)), len(image.blob(part))) == (
            part["digest"], part["size"])
    assert image.config["rootfs"]["diff_ids"] == [
        digest_of(gzip.decompress(image.blob(layer))) for layer in layers]
    assert (layers[:1] == images["tandemq"].manifest["layers"]) == ("tandemqd" in PROGRAMS[name])

    tags = [f"{name}:{tag}" for tag in (image.file.name.split("_")[1], "latest")]
    [for_docker] = json.loads(image.files["manifest.json"])
    assert for_docker["RepoTags"] == tags
    assert [image.files[path] for path in (for_docker["Config"], *for_docker["Layers"])] == [
        image.blob(descriptor) for descriptor in (image.manifest["config"], *layers)]
    assert [manifest["annotations"]["io.containerd.image.name"].rpartition("/library/")[2]
            for manifest in image.index["manifests"]] == tags


@pytest.mark.parametrize("name", SIZES_MAX)
def test_an_image_has_no_other_program_and_names_its_libraries(images, name):
    root = images[name].root
    assert {path.name for path in root.glob("**/*bin/*")} == PROGRAMS[name]
    listed = {component["name"]: component["version"] for component in
              json.loads((root / "usr/share/tandemq/sbom.cdx.json").read_text())["components"]}
    packages = list(root.glob("var/lib/dpkg/status.d/*"))
    largest = "librdkafka1" if name == "tandemq-kafka" else "rocksdb"
    assert {largest, "libc6", "ca-certificates"} <= listed.keys() and packages
    for package in packages:
        assert f"\nVersion: {listed[package.name]}\n" in package.read_text()
        assert (root / "usr/share/doc" / package.name / "copyright").stat().st_size > 0


def test_a_broker_serves_as_any_user_on_a_read_only_root(images, network, tmp_path):
    image = images["tandemq"]
    assert image.config["config"]["User"] == "1883:1883"
    permitted_net_raw = struct.pack("<5I", 0x02000000, 0x2000, 0, 0, 0)
    assert os.getxattr(image.root / "usr/sbin/tandemqd", "security.capability") == permitted_net_raw
    broker = Container(image, network, "a", tmp_path / "mq", USERS)
    broker.ctl("wait", "--role=primary", WAIT)
    status = pathlib.Path(f"/proc/{broker.pid}/status").read_text()
    assert "\nUid:\t4242\t" in status and re.search(r"\nCapPrm:\t0+\n", status)
    with connected(network, "a") as client:
        client.publish("hall/3", b"21.5", qos=1, retain=True)
    assert broker.call(*image.config["config"]["Healthcheck"]["Test"][1:]).returncode == 0
    with network.inside("client"), socket.create_connection(
            (netns.address("clients", "a"), 9883)) as probe:
        probe.sendall(b"GET /health/ready HTTP/1.1\r\nHost: mq\r\n\r\n")
        assert probe.makefile().readline().startswith("HTTP/1.1 200")
    broker.ctl("passwd", "set", "line5", text="another-password\n")
    broker.ctl("config", "set", "--alerts", "--heartbeat-url=http://127.0.0.1:9883/health/live")
    broker.ctl("alert", "test")  # It needs libcurl, with all libraries that this loads.
    assert not re.search("systemctl|chmod|AmbientCapabilities", broker.ctl("doctor"))
    assert broker.stop() == 0
    assert broker.text().endswith(" stopped\n")
    assert re.search("audit: admin_command .*passwd set.*line5", broker.text())
    assert [line for line in broker.text().splitlines() if " info " not in line] == []

    broker = Container(image, network, "a", tmp_path / "mq", USERS)
    broker.ctl("wait", "--role=primary", WAIT)
    with connected(network, "a", ("line5", "another-password")) as client:
        client.subscribe("hall/#")
        client.take(b"21.5")


def test_the_connector_is_known_by_its_user_and_logs_in_by_scram(images, network, tmp_path):
    """Like Kafka 4, the stand-in refuses the repeated nonce of a librdkafka before 2.6.1."""
    broker = Container(images["tandemq"], network, "a", tmp_path / "mq", {
        **USERS, "TANDEMQ_LISTENER": "mqtt://0.0.0.0:1883 mqtt://127.0.0.1:1882"})
    broker.ctl("wait", "--role=primary", WAIT)
    with connected(network, "a") as client:
        client.publish("hall/3", b"21.5", qos=1, retain=True)
    image, etc = images["tandemq-kafka"], tmp_path / "etc"
    assert image.config["config"]["User"] == "1884:1884"
    with RemoteKafka(network.words("a"), "plant", password="secret") as kafka:
        etc.mkdir()
        (etc / "kafka.conf").write_text(
            f"site = north\nbroker = mqtt://127.0.0.1:1882\nkafka = {kafka.address}\n"
            "kafka.settings_file = /etc/tandemq/kafka.properties\nout = hall/# plant\n")
        properties = etc / "kafka.properties"
        properties.write_text("security.protocol=sasl_plaintext\nsasl.mechanism=SCRAM-SHA-512\n"
                              f"sasl.username={KAFKA_USER}\nsasl.password=secret\n")
        properties.chmod(0o600)
        os.chown(properties, 1884, 1884)
        etc.chmod(0o755)
        (etc / "kafka.conf").chmod(0o644)
        sink = Container(image, network, "a", tmp_path / "kafka", {}, "1884:1884",
                         mounts={"/etc/tandemq": etc})
        kafka.expect("plant", [("hall/3", "21.5")], lambda: sink.text() + broker.text())
        assert sink.stop() == 0


def answer_names(server):
    """Responds to DNS queries for NAMES until an empty datagram arrives."""
    while (received := server.recvfrom(512))[0]:
        query, asker = received
        question = query[12:query.index(b"\0", 12) + 5]
        name = re.sub(rb"[\x01-\x1f]", b".", question[1:-5]).decode()
        records = []
        if name in NAMES and question[-3] == 1:  # The type A.
            records.append(struct.pack(">HHHIH", 0xC00C, 1, 1, 0, 4) +
                           socket.inet_aton(netns.address("clients", NAMES[name])))
        header = struct.pack(">5H", 0x8180 if name in NAMES else 0x8183, 1, len(records), 0, 0)
        server.sendto(query[:2] + header + question + b"".join(records), asker)


@pytest.fixture
def resolv_conf(network, tmp_path):
    """A resolv.conf that names a running DNS server."""
    address = (netns.address("clients", "client"), 53)
    with network.inside("client"):
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with server:
        server.bind(address)
        thread = threading.Thread(target=answer_names, args=(server,))
        thread.start()
        file = tmp_path / "resolv.conf"
        file.write_text(f"nameserver {address[0]}\n")
        file.chmod(0o644)
        yield file
        server.sendto(b"", address)
        thread.join()


def test_a_pair_starts_by_itself_from_one_configuration(images, network, resolv_conf, tmp_path):
    """The same image runs the witness."""
    secret = tmp_path / "secret"
    secret.write_text(os.urandom(32).hex())
    secret.chmod(0o400)
    os.chown(secret, 4242, 0)
    keys = tmp_path / "keys"
    keys.mkdir()
    keys.chmod(0o755)
    witness = Container(images["tandemq"], network, "far", tmp_path / "witness",
                        {"TANDEMQ_WITNESS_LISTEN": "0.0.0.0:7404"},
                        mounts={"/secret": secret, "/etc/tandemq/witness": keys})
    (keys / "trial.key").write_text(witness.ctl("pair", "key", "witness", "/secret"))
    os.chown(keys / "trial.key", 4242, 0)
    variables = {**USERS, "TANDEMQ_REPLICATION_NODES": " ".join(f"{name}:7400" for name in NAMES),
                 "TANDEMQ_REPLICATION_SECRET_FILE": "/secret",
                 "TANDEMQ_WITNESS_ADDRESS": f"{netns.address('clients', 'far')}:7404/trial",
                 "TANDEMQ_HEARTBEAT_LISTEN": "0.0.0.0:7400",
                 "TANDEMQ_HEARTBEAT_TIMEOUT_MS": 30_000, "TANDEMQ_REPLICATION_TIMEOUT_MS": 60_000}
    a, b = (Container(images["tandemq"], network, host, tmp_path / name.split(".")[0], variables,
                      mounts={"/secret": secret, "/etc/resolv.conf": resolv_conf})
            for name, host in NAMES.items())
    a.ctl("wait", "--role=primary", "--in-sync", WAIT)
    b.ctl("wait", "--role=standby", "--in-sync", WAIT)
    wait_until(lambda: "and mq-1 is in sync" in witness.ctl("status"), "the record", witness.text)
    witness.ctl("health", "--live")
    assert re.search("heartbeat.peer.* mq-1.test:7400", a.ctl("config", "show"))
    with connected(network, "a") as client:
        client.publish("hall/3", b"21.5", qos=1, retain=True)
    assert a.stop() == 0
    b.ctl("wait", "--role=primary", WAIT)
    with connected(network, "b") as client:
        client.subscribe("hall/#")
        client.take(b"21.5")
    assert b.stop() == witness.stop() == 0


def test_keepalived_starts_from_the_settings_and_follows_the_role_file(images, network, tmp_path):
    run, etc = tmp_path / "run", tmp_path / "etc"
    variables = {
        "TANDEMQ_REPLICATION_NODES": "192.0.2.1:7400 192.0.2.2:7400",
        "TANDEMQ_REPLICATION_SECRET_FILE": "/only/the/broker/has/this",
        "TANDEMQ_VIP_ADDRESS": f"{netns.VIP}/24", "TANDEMQ_VIP_ROLE_FILE": "/run/tandemq/role",
        "TANDEMQ_VIP_CLAIM_FILE": "/run/tandemq/claim"}
    image = images["tandemq-keepalived"]

    def start():
        return Container(image, network, "b", tmp_path / "b", variables,
                         image.config["config"]["User"], ("net_admin", "net_raw", "sys_nice"),
                         {"/run": run, "/etc/keepalived": etc})

    def has_address():
        return f" {netns.VIP}/" in network.ip("b", "address show")

    for directory in (run, etc):
        directory.mkdir()
    refused = start()
    assert refused.process.wait() == 1
    [line] = refused.text().splitlines()
    assert "vip.role_file = /run/tandemq/role: there is no directory" in line

    (run / "tandemq").mkdir()
    stuck = start()
    wait_until(lambda: "entering FAULT state" in stuck.text(), "the start", stuck.text)
    (run / "tandemq/restart-keepalived").touch()
    assert stuck.process.wait(TIMEOUT_S) == 1 and "keepalived is stuck" in stuck.text()
    for file in run.glob("*.pid"):  # A container gets a new /run.
        file.unlink()

    keepalived = start()
    wait_until(lambda: "entering FAULT state" in keepalived.text(), "the start", keepalived.text)
    written = (etc / "keepalived.conf").read_text()
    assert "interface clients\n" in written and "unicast_src_ip 192.0.2.2\n" in written
    assert not has_address()
    (run / "tandemq/role").write_text("1\n")
    wait_until(has_address, "the virtual IP", keepalived.text)
    assert keepalived.stop() == 0
    assert not has_address()


@pytest.mark.parametrize("user, importer", [("4242:0", "4242:0"), ("1883:1883", "0:0")])
def test_the_volumes_of_mosquitto_lead_to_an_import(images, network, tmp_path, user, importer):
    old = tmp_path / "old"
    (old / "config").mkdir(parents=True)
    shutil.copy(ROOT / "tests/data/mosquitto-2.0.11.db", old / "mosquitto.db")
    (old / "config/passwd").write_text(f"ann:{encoded('secret')}\n")
    (old / "config/mosquitto.conf").write_text(  # The image's own listener would clash with it.
        f"listener 1883 {netns.address('clients', 'a')}\npassword_file /mosquitto/config/passwd\n"
        "persistence true\npersistence_location /mosquitto/\nqueue_qos0_messages true\n")
    for path in (old, *old.rglob("*")):
        path.chmod(0o755)

    def start(**options):
        return Container(images["tandemq"], network, "a", tmp_path / "mq", {},
                         mounts={"/mosquitto": old}, **options)

    swapped = start(user=user)
    assert swapped.process.wait(TIMEOUT_S) == 1
    [instruction] = swapped.text().splitlines()
    job = start(user=importer, capabilities=["dac_override"],
                command=re.search("run '(.*?)'", instruction)[1].split())
    assert job.process.wait(TIMEOUT_S) == 0, job.text()
    broker = start(user=user)
    broker.ctl("wait", "--role=primary", WAIT)
    connected(network, "a", ("ann", "secret")).drop()
    assert json.loads(broker.ctl("status", "--json"))["sessions"] > 1
    assert "not been imported" not in broker.text()
