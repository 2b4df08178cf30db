"""`tandemqctl tls issue`. packages/test_pair_commands.py tests the CA that `pair create` makes."""

import ssl
import subprocess

import pytest

from support.certificates import PAST, Authority, openssl
from support.ctl import ctl_of
from support.devices import Devices
from support.paths import CTL
from support.ports import free_port
from support.profile import PASSWORD, USER
from support.tls_client import TlsClient, rsa_only, s_client
from support.wait import wait_until

HERE = "127.0.0.1"
LOGIN = {"user": USER, "password": PASSWORD}
WRONG_NAME = "does not match with the expected CN"


class Site:
    """A broker with two listeners. One has a certificate of the CA in pair/, the other one a
    certificate of a company."""

    def __init__(self, directory, daemon, *options, days=30, ca_days=7300):
        (directory / "pair").mkdir()
        self.ca, self.ca_key = directory / "pair/ca.crt", directory / "pair/ca.key"
        self.cert, self.key = directory / "pair/tls.crt", directory / "pair/tls.key"
        new = ("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        openssl(*new, "-subj", "/CN=ca", "-addext", "keyUsage=keyCertSign", "-keyout", self.ca_key,
                "-out", self.ca, "-days", ca_days)
        openssl(*new, "-subj", f"/CN={HERE}", "-CA", self.ca, "-CAkey", self.ca_key, "-addext",
                f"subjectAltName=IP:{HERE},DNS:a", "-addext", "basicConstraints=CA:FALSE",
                "-keyout", self.key, "-out", self.cert, "-days", days)
        self.company = Authority(directory / "company").issue("server")
        self.port, self.config = free_port(), directory / "tandemq.conf"
        listeners = [f"mqtts://0.0.0.0:{self.port}?cert={self.cert}&key={self.key}",
                     f"mqtts://{HERE}:{free_port()}?cert={self.company.cert}&key={self.company.key}"]
        self.config.write_text("".join(f"listener = {url}\n" for url in listeners))
        self.broker = daemon(*(f"--listener={url}" for url in listeners), *options)
        self.ctl = ctl_of(self.broker)
        self.words = ("tls", "issue", f"--config={self.config}")

    def issue(self, *words):
        [row] = self.ctl.rows(*self.words, *words)
        assert row["certificate"] == str(self.cert)
        return row["names"]

    def lifetime_days(self, context=None):
        context = context or ssl.create_default_context(cafile=str(self.ca))
        with TlsClient(self.port, context, host=HERE) as client:
            served = client.socket.getpeercert()
        start, end = (ssl.cert_time_to_seconds(served[key]) for key in ("notBefore", "notAfter"))
        return round((end - start) / 86400)

    def alternative_names(self):
        return openssl("x509", "-in", self.cert, "-noout", "-ext", "subjectAltName")


@pytest.fixture
def site(tmp_path, daemon):
    return Site(tmp_path, daemon)


def test_devices_accept_the_new_certificate_with_the_ca_that_they_have(site, tmp_path):
    devices = Devices(tmp_path)
    company = site.company.cert.read_text()
    assert f"DNS:{HERE}" not in site.alternative_names()
    assert site.issue() == [HERE, "a"]
    assert f"DNS:{HERE}" in site.alternative_names()  # mbedTLS 2.28 checks only DNS names.
    devices.expect_trust(HERE, site.port, site.ca, LOGIN, "a")

    added = ["mqtt.example.com", "192.0.2.20", "2001:db8::a"]
    assert site.issue("--name=MQTT.example.com", "--name", "192.0.2.20,2001:db8:0::a",
                      "--name=a") == [HERE, "a", *added]
    devices.expect_trust(HERE, site.port, site.ca, LOGIN, "a", *added)

    assert site.issue("--only", f"--name={HERE}") == [HERE]
    devices.expect_trust(HERE, site.port, site.ca, LOGIN)
    assert WRONG_NAME in devices.mbedtls_error(HERE, site.port, site.ca, "a")
    assert site.company.cert.read_text() == company


def test_the_advice_for_a_device_with_only_rsa_works(site):
    with pytest.raises(ssl.SSLError):
        site.lifetime_days(rsa_only(site.ca))
    wait_until(lambda: "needs an RSA certificate" in str(site.ctl.rows("problems")), "the problem",
               site.broker.text)
    assert "tandemqctl tls issue" in str(site.ctl.rows("problems"))
    ecdsa_key = site.key.read_text()
    site.issue()
    keys = site.key.read_text()
    site.issue()
    assert keys.startswith(ecdsa_key) and site.key.read_text() == keys
    assert site.lifetime_days(rsa_only(site.ca)) == site.lifetime_days() == 824
    assert "signature type: rsa" in s_client(site.port, "-tls1_2", "-sigalgs", "RSA+SHA256").lower()
    for version in ("-tls1_2", "-tls1_3"):  # ECDSA costs the broker much less.
        assert "signature type: ecdsa" in s_client(site.port, version).lower()


@pytest.mark.parametrize("days, ca_days, days_after", [
    (364, 7300, 824), (366, 7300, 366), (7300, 7300, 7300), (30, 100, 101), (100, 100, 100)])
def test_a_certificate_is_renewed_in_its_last_year(tmp_path, daemon, days, ca_days, days_after):
    site = Site(tmp_path, daemon, days=days, ca_days=ca_days)
    kept = {path: path.read_text() for path in (site.key, site.ca, site.company.cert)}
    site.ctl.text(*site.words, "--if-due")
    assert site.lifetime_days() == days_after
    assert site.ctl.rows(*site.words, "--if-due") == []
    assert kept == {path: path.read_text() for path in kept}


def test_a_renewal_applies_no_edit_and_replaces_no_other_certificate(tmp_path, daemon):
    rules = tmp_path / "acl"
    rules.write_text("pattern readwrite #\n")
    site = Site(tmp_path, daemon, f"--auth.acl_file={rules}")
    rules.write_text("pattern read #\n")
    assert "acl has an edit" in site.ctl.refused(*site.words, "--if-due")
    assert site.lifetime_days() == 30
    assert site.broker.ask("tls set", cert_pem=site.company.cert.read_text(),
                           key_pem=site.company.key.read_text(), force=True)
    assert "does not serve it" in site.ctl.refused(*site.words, "--if-due")


def test_a_standby_leaves_a_shared_certificate_to_the_primary(tmp_path, pair):
    site = Site(tmp_path, lambda *options: pair(*options).standby)
    assert site.ctl.rows(*site.words, "--if-due") == []
    assert site.lifetime_days() == 30


def test_a_refused_command_changes_nothing(site):
    before = site.cert.read_text()
    assert "'a:8883' is not a name" in site.ctl.refused(*site.words, "--name=a:8883")
    assert "needs at least one --name" in site.ctl.refused(*site.words, "--only", code=2)
    site.company.key.write_text("damaged")
    assert "The reload has failed" in site.ctl.refused(*site.words, "--name=b")
    assert site.cert.read_text() == before
    site.cert.write_text(site.company.cert.read_text())
    assert "No listener has a certificate of the CA" in site.ctl.refused(*site.words)
    site.ca_key.unlink()
    assert str(site.ca_key) in site.ctl.refused(*site.words)


def test_the_timer_finds_the_socket_and_certifies_no_new_key(site):
    site.config.write_text(site.config.read_text() + f"admin.socket = {site.ctl.socket}\n")
    site.key.write_text(site.key.read_text() + site.company.key.read_text())
    site.ctl.text("config", "reload")
    subprocess.run([CTL, *site.words, "--if-due"], check=True, timeout=60)
    assert site.lifetime_days() == 824
    assert site.cert.read_text().count("BEGIN CERTIFICATE") == 2  # The server's and the CA's.


@pytest.mark.parametrize("fault, words, refusal", [
    ({"dates": PAST}, ["--if-due"], "the clock may be wrong"),
    ({"san": None}, [], "No listener has a certificate of the CA")])
def test_a_doubtful_certificate_is_not_renewed(daemon, tmp_path, fault, words, refusal):
    authority, config = Authority(tmp_path / "pair"), tmp_path / "tandemq.conf"
    (tmp_path / "pair/ca.crt").write_text(authority.pem.read_text())
    own = authority.issue("own", **fault)
    url = f"mqtts://{HERE}:{free_port()}?cert={own.cert}&key={own.key}"
    config.write_text(f"listener = {url}\n")
    ctl = ctl_of(daemon(f"--listener={url}"))
    assert refusal in ctl.refused("tls", "issue", f"--config={config}", *words)
