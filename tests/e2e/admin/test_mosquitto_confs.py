"""Typical Mosquitto configurations: a client that Mosquitto refuses is refused here too."""

import os
import pathlib
import subprocess
import tempfile

import pytest

from support.ctl import Ctl
from support.dynamic_security import compare_with_plugin
from support.mosquitto_conf import DATA, Case, Moved, Pki
from support.paths import DAEMON

pytestmark = pytest.mark.xdist_group("mosquitto-conf")  # They share the certificates.


@pytest.fixture(scope="module")
def pki():
    with tempfile.TemporaryDirectory() as directory:
        yield Pki(pathlib.Path(directory))


def expected(case):
    """Those of a Mosquitto that CI does not have are recorded: MOSQUITTO_2_1=PROGRAM and
    MOSQUITTO_PLUGINS=DIRECTORY write them anew."""
    recorded = case.source / "answers"
    if not case.source.name.endswith("2.1"):
        return case.ask_mosquitto()
    if program := os.environ.get("MOSQUITTO_2_1"):
        recorded.write_text("\n".join(case.ask_mosquitto(program)) + "\n")
    return recorded.read_text().splitlines()


@pytest.mark.parametrize("name", sorted(path.name for path in DATA.iterdir()))
def test_nobody_gets_further_than_in_mosquitto(tmp_path, pki, name):
    case = Case(name, tmp_path / "old", pki)
    wanted = expected(case)
    out = tmp_path / "new" / "60-mosquitto.conf"
    done = Ctl(tmp_path / "no.sock").run("import", "mosquitto", f"--conf={case.conf}",
                                         f"--out={out}", "--no-db")
    report = done.stderr.decode()
    assert done.returncode == 0, report
    moved = Moved(out, case)
    try:
        answers = case.answers()
        moved.stop()
    finally:
        moved.remove()
    for probe, there, here in zip(case.probes, wanted, answers, strict=True):
        further = [a for a, b in zip(there.split(), here.split(), strict=True) if a < b]
        assert not further, f"{probe}: {there} in Mosquitto, {here} here\n{out.read_text()}"
        named = probe.partition("|")[2].strip()
        assert there == here or (named and named in report), (
            f"{probe}: {there} in Mosquitto, {here} here, and the report does not say so:\n{report}")


@pytest.mark.once
def test_a_certificate_without_its_chain_is_warned_of(tmp_path, pki):
    def findings(name):
        url = f"mqtts://127.0.0.1:0?cert={pki.directory / name}&key={pki.directory / 'server.key'}"
        done = subprocess.run([DAEMON, "--check-config", f"--listener={url}",
                               f"--data.dir={tmp_path}"], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    assert "clients cannot verify it: append" in findings("server.pem")
    assert "cannot verify" not in findings("full.pem")


@pytest.mark.once
@pytest.mark.parametrize("seed", range(8))
def test_random_roles_decide_as_in_the_dynamic_security_plugin(tmp_path, pki, seed):
    compare_with_plugin(seed, tmp_path, pki)
