"""Which clients get a $sink/ id without a setting."""

import subprocess

import pytest

from support.bridged import Address
from support.capabilities import MOUNTS, OTHER_USER, require
from support.daemon import Daemon, stop_and_remove
from support.profile import OPEN
from support.wait import TIMEOUT_S

SINK_UID = 65534
WITH_USERS = 'mount --bind "$1" /etc/passwd && shift && exec "$@"'


def accepts(uid, port):
    done = subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(port), "-i", "$sink/a",
                           "-t", "t", "-n"], user=uid, cwd="/", capture_output=True, text=True,
                          timeout=TIMEOUT_S)
    assert done.returncode == 0 or "identifier rejected" in done.stderr, done.stderr
    return done.returncode == 0


@pytest.mark.also_without_net_threads
def test_only_the_unix_user_of_the_sink_gets_a_sink_id(tmp_path):
    require(MOUNTS)
    require(OTHER_USER)
    users = tmp_path / "passwd"
    users.write_text(f"root:x:0:0::/root:/bin/sh\ntandemq-sink:x:{SINK_UID}:{SINK_UID}::/:\n")
    broker = Daemon([OPEN], lambda _: ["unshare", "--mount", "sh", "-c", WITH_USERS, "sh", users])
    proxy = Address(broker)
    try:
        assert accepts(SINK_UID, broker.port)
        assert not accepts(SINK_UID - 1, broker.port)
        assert not accepts(SINK_UID, proxy.port)
        broker.await_text("auth.trust = sink user NAME")
    finally:
        proxy.close()
        stop_and_remove([broker])
