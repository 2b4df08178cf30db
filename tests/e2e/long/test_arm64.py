"""`make deb ARCH=arm64`, for gateways. It needs g++-aarch64-linux-gnu and qemu-user-static."""

import subprocess

from support.daemon import Daemon
from support.paths import ROOT


def test_a_package_for_another_processor_holds_a_broker_that_runs(monkeypatch, tmp_path):
    subprocess.run(["make", "deb", "ARCH=arm64"], cwd=ROOT, check=True)
    [package] = (ROOT / "build/deb").glob("tandemq_*_arm64.deb")
    subprocess.run(["dpkg", "--extract", package, tmp_path], check=True)
    monkeypatch.setattr("support.daemon.DAEMON", str(tmp_path / "usr/sbin/tandemqd"))
    processor = ["qemu-aarch64-static", "-L", str(ROOT / "build/arm64/root")]
    daemon = Daemon([], wrapper=lambda folder: processor)
    try:
        port = ["-p", str(daemon.port)]
        subprocess.run(["mosquitto_pub", *port, "-q", "2", "-r", "-t", "hall/3", "-m", "21.5"], check=True)
        daemon.stop()
        daemon.start()
        read = ["mosquitto_sub", *port, "-t", "hall/#", "-C", "1", "-W", "10"]
        assert subprocess.run(read, capture_output=True, text=True).stdout == "21.5\n"
    finally:
        daemon.remove()
