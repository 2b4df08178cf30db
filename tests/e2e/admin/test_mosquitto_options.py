"""The import keeps the meaning of each option of Mosquitto, or its report says what changes.

long/test_mosquitto_every_option.py runs all cases of the comparison.
"""

import re
import runpy

import pytest

from support import mosquitto_probes as probes
from support import wire
from support.ctl import Ctl
from support.mosquitto_conf import DATA, Pki
from support.mosquitto_options import CASES, OPEN, Setup, compare, results
from support.paths import ROOT

pytestmark = [pytest.mark.once, pytest.mark.xdist_group("mosquitto-options")]


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    return Pki(tmp_path_factory.mktemp("pki"))


@pytest.mark.parametrize("name", [
    "default-messages", "include_dir", "message_size_limit", "protocol", "psk_hint-certificate",
    "use_username_as_clientid"])
def test_clients_see_the_same_or_the_report_says_so(tmp_path, pki, name):
    compare(name, tmp_path, pki)


def test_each_kept_option_has_a_case():
    # test_mosquitto_confs.py compares the plugins.
    confs = "".join(path.read_text() for path in DATA.glob("*/mosquitto.conf"))
    plugins = re.findall(r"^\S*plugin\S*", re.sub(r"_opt_\w+", "_opt_*", confs), re.MULTILINE)
    shapes = runpy.run_path(ROOT / "tests/e2e/long/test_bridge_options.py")["OPTIONS"]
    bridges = re.findall(r"\w+", " ".join(shapes))
    # Debian's Mosquitto lacks these. They have unit tests, and were compared with 2.1.2 by hand.
    exempt = ("bridge_session_expiry_interval", "bridge_tls_use_os_certs")
    kept = {option for option, result in results().items() if result.startswith("Kept")}
    assert kept - {*CASES, *plugins, *bridges} == set(exempt)


def test_each_refused_option_is_reported(tmp_path, pki):
    def notes(name, line):
        conf = OPEN + "certfile {pki}/full.pem; keyfile {pki}/server.key;"
        conf += "connection hub; address hub; topic t;" + line
        report = Setup(tmp_path / name, pki, conf).run_import("--no-db")
        return set(re.findall(r"\[ \] \S+ (.*)", report))

    usual = notes("usual", "")
    values = {"tls_keyform": "engine", "tls_engine_kpass_sha1": "0; tls_engine e",
              "bridge_identity": "a; bridge_psk 00"}
    assert not [option for option, result in results().items() if result == "Refused"
                and notes(option, f"{option} {values.get(option, 1)}") <= usual]


@pytest.mark.parametrize("line, expiry_s", [
    ("", 0xFFFF_FFFF), ("persistent_client_expiration 1y", 365 * 86_400)])
def test_an_mqtt_3_session_lasts_as_long_as_in_mosquitto(tmp_path, pki, line, expiry_s):
    with Setup(tmp_path, pki, OPEN + line) as setup:
        setup.start_imported()
        probes.connack(setup, wire.V311, "meter", clean=False)
        assert setup.daemon.ask("clients show", client="meter")["expiry_s"] == expiry_s


def test_the_reported_command_renews_the_certificate_of_certbot(tmp_path, pki):
    for name, source in (("cert", "server.pem"), ("fullchain", "full.pem")):
        (tmp_path / f"{name}.pem").symlink_to(pki.directory / source)
    conf = OPEN + "certfile {dir}/cert.pem; cafile {pki}/chain.pem; keyfile {pki}/server.key"
    with Setup(tmp_path / "one-address", pki, conf.replace("{dir}", str(tmp_path))) as setup:
        report = setup.run_import(f"--out={setup.directory}/new.conf", "--no-db")
        assert f"Copy {tmp_path}/fullchain.pem" in report and "tls set" not in report
    with Setup(tmp_path, pki, conf.replace("127.0.0.1", "0.0.0.0")) as setup:
        setup.start_imported()
        command = re.search(r"'tandemqctl (tls set .*?)'.*certbot", setup.report)[1]
        done = Ctl(setup.daemon.directory / "admin.sock").run(*command.split())
        assert done.returncode == 0, done.stderr
        assert probes.certificates(setup)[None]


def test_a_user_name_gives_no_reserved_client_id(tmp_path, pki):
    with Setup(tmp_path, pki, OPEN + "use_username_as_clientid true") as setup:
        setup.start_imported()
        for user in ("", "$bridge/hub", "$sink/db"):
            assert probes.code(setup, user=user) == 0x87
        assert probes.code(setup, name="$sink/db", user="ann") == 0x85


@pytest.mark.parametrize("qos", [0, 1])
def test_the_payload_limit_holds_for_a_busy_publisher(daemon, qos):
    broker = daemon("--limits.max_payload_size=100")
    with broker.connected() as reader, broker.connected() as writer:
        reader.subscribe("t")
        for size in (100, 100, 101, 100):  # The first bursts earn a route on the fast path.
            writer.send(b"".join(wire.publish("t", b"x" * size, qos, n + 1) for n in range(300)))
            for _ in range(300):
                if qos:
                    writer.expect(wire.PUBACK, reason=0x99 if size > 100 else 0)
                if size == 100:
                    reader.take(b"x" * size)
