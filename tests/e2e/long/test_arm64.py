"""`make deb ARCH=arm64`, for gateways. It needs g++-aarch64-linux-gnu and qemu-user-static."""

import subprocess

from support.daemon import Daemon
from support.packages import make_and_copy
from support.paths import ROOT
from support.profile import TOOL_LOGIN


def test_a_package_for_another_processor_holds_a_broker_that_runs(monkeypatch, tmp_path):
    package = make_and_copy(["deb", "ARCH=arm64"], "deb/tandemq_*_arm64.deb", tmp_path)
    subprocess.run(["dpkg", "--extract", package, tmp_path], check=True)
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
