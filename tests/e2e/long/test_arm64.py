"""The package and the image for ARM. They need g++-aarch64-linux-gnu and qemu-user-static."""

import shutil
import subprocess

import pytest

from support import netns, wire
from support.client import Client
from support.daemon import Daemon
from support.image import Container, Image, image_file
from support.packages import make_and_copy
from support.paths import ROOT, UNPACKED
from support.profile import TOOL_LOGIN


def test_a_package_for_another_processor_holds_a_broker_that_runs(monkeypatch, tmp_path):
    package = make_and_copy(["deb", "ARCH=arm64"], "deb/tandemq_*_arm64.deb", tmp_path)
    subprocess.run(["dpkg", "--extract", package, tmp_path], check=True)
    units = {unit.name for unit in tmp_path.glob("**/systemd/system/*")}
    assert {"tandemq-witness-change.path", "tandemq-witness-change.service"} <= units
    monkeypatch.setattr("support.daemon.DAEMON", str(tmp_path / "usr/sbin/tandemqd"))
    processor = ["qemu-aarch64-static", "-L", str(ROOT / "build/arm64/root")]
    daemon = Daemon([], wrapper=lambda directory: processor)
    try:
        broker = ["-p", str(daemon.port), *TOOL_LOGIN]
        subprocess.run(["mosquitto_pub", *broker, "-q", "2", "-r", "-t", "hall/3", "-m", "21.5"],
                       check=True)
        daemon.stop()
        daemon.start()
        read = ["mosquitto_sub", *broker, "-t", "hall/#", "-C", "1", "-W", "60"]
        assert subprocess.run(read, capture_output=True, text=True).stdout == "21.5\n"
    finally:
        daemon.remove()


@pytest.mark.on_disk
def test_an_image_for_another_processor_holds_programs_that_run(tmp_path):
    image = Image(image_file("tandemq", "arm64"), tmp_path / "root")
    with_keepalived = Image(image_file("tandemq-keepalived", "arm64"), tmp_path / "keepalived")
    assert image.config["architecture"] == "arm64"
    qemu = UNPACKED / "usr/bin/qemu-aarch64-static"
    shutil.copy(qemu, with_keepalived.root / "qemu")
    subprocess.run(["chroot", with_keepalived.root, "/qemu", "/usr/sbin/keepalived", "--version"],
                   check=True, capture_output=True)
    network = netns.Network()
    try:
        broker = Container(image, network, "a", tmp_path / "mq",
                           {"TANDEMQ_USERS": ":".join(wire.LOGIN)}, mounts={"/qemu": qemu},
                           emulator=["/qemu"])
        broker.ctl("wait", "--role=primary", "--timeout=60s")
        with network.inside("a"), Client(netns.MQTT_PORT) as client:
            client.connect()
            client.subscribe(("hall/#", 0))
            client.publish("hall/3", b"21.5")
            client.take(b"21.5")
        assert broker.stop() == 0
    finally:
        network.close()
