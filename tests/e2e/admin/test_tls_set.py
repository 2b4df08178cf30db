"""`tls set` installs only what the current clients accept, in the forms that CAs deliver."""

import base64
import ssl

import pytest

from support.certificates import Authority, Certificate, openssl
from support.ctl import ctl_of
from support.ports import free_port
from support.tls_client import TlsClient, TlsListener, context, rsa_only, s_client

NAMES = "DNS:mq.plant.example,IP:127.0.0.1"


def issuing_ca(root, name):
    issuer = Authority(root.directory / name)
    openssl("req", "-x509", "-key", issuer.directory / "ca.key", "-subj", f"/CN={name}",
            "-CA", root.pem, "-CAkey", root.directory / "ca.key", "-out", issuer.pem)
    return issuer


def joined(target, *paths):
    target.write_text("".join(path.read_text() for path in paths))
    return target


def chained(certificate, *issuers):
    joined(certificate.cert, certificate.cert, *(issuer.pem for issuer in issuers))
    return certificate


def serve(daemon, certificate, parameters=""):
    port = free_port()
    files = f"cert={certificate.cert}&key={certificate.key}{parameters}"
    return daemon(f"--listener=mqtts://0.0.0.0:{port}?{files}"), port


def serves(port, certificate):
    return certificate.cert.read_text().startswith(ssl.get_server_certificate(("127.0.0.1", port)))


@pytest.mark.parametrize("root_is_in", ["the file", "the system", "neither"])
def test_only_a_certificate_that_clients_refuse_needs_force(daemon, tmp_path, monkeypatch,
                                                            root_is_in):
    root, public = Authority(tmp_path / "root"), Authority(tmp_path / "public")
    namesake = Authority(tmp_path / "other/root")
    monkeypatch.setenv("SSL_CERT_FILE", str((root if root_is_in == "the system" else public).pem))
    first, second = issuing_ca(root, "first"), issuing_ca(root, "second")
    old = chained(first.issue("old", NAMES), first, *([root] if root_is_in == "the file" else []))
    broker, port = serve(daemon, old)
    ctl = ctl_of(broker)
    for reason, new in (
            ("connect to mq.plant.example", root.issue("web", "DNS:www.example,IP:127.0.0.1")),
            ("connect to 127.0.0.1", root.issue("no-address", "DNS:mq.plant.example")),
            ("trust 'CN=root'", public.issue("other-ca", NAMES)),
            ("trust 'CN=root'", chained(namesake.issue("other-key", NAMES), namesake)),
            ("trust 'CN=root'", second.issue("no-chain", NAMES)),
            ("purpose", root.issue("client", NAMES + "\nextendedKeyUsage = clientAuth")),
            ("825 days", root.issue("long", NAMES, dates=("20200101000000Z", "20990101000000Z")))):
        refusal = ctl.refused("tls", "set", new.cert, new.key)
        assert reason in refusal and "--force" in refusal and serves(port, old)
    assert "harm: Apple" in ctl.text("tls", "set", new.cert, new.key, "--dry-run")
    renewed = chained(second.issue("renewed", "DNS:*.plant.example,IP:127.0.0.1"), second)
    ctl.text("tls", "set", renewed.cert, renewed.key)
    assert serves(port, renewed)
    ctl.text("tls", "set", new.cert, new.key, "--force")
    assert serves(port, new)


def test_two_types_of_key_are_served_and_neither_is_lost_by_accident(daemon, tmp_path):
    root = Authority(tmp_path / "root")
    ecdsa, rsa = root.issue("ecdsa"), root.issue("rsa", key="rsa")
    both = Certificate(joined(tmp_path / "both.crt", ecdsa.cert, root.pem, rsa.cert, root.pem),
                       joined(tmp_path / "both.key", rsa.key, ecdsa.key))
    broker, port = serve(daemon, both, f"&ocsp={root.ocsp(ecdsa)}")
    with TlsClient(port, rsa_only(root.pem)):
        assert serves(port, ecdsa)
    assert "Cert Status: good" in s_client(port, "-status")
    assert "no response sent" in s_client(port, "-status", "-tls1_2", "-cipher", "aRSA")
    assert "only RSA ciphers" in ctl_of(broker).refused("tls", "set", ecdsa.cert, ecdsa.key)
    assert "a key for each" in ctl_of(broker).refused("tls", "set", both.cert, ecdsa.key, "--force")


def test_a_pkcs12_file_is_installed_with_its_chain_in_order(daemon, tmp_path):
    root = Authority(tmp_path / "root")
    issuer, old = issuing_ca(root, "issuer"), root.issue("old")
    broker, port = serve(daemon, old)
    ctl, file = ctl_of(broker), tmp_path / "broker.pfx"

    def export(passphrase):
        new = issuer.issue("new")
        openssl("pkcs12", "-export", "-in", new.cert, "-inkey", new.key, "-out", file, "-passout",
                f"pass:{passphrase}", "-certfile", joined(tmp_path / "cas", root.pem, issuer.pem))
        return chained(new, issuer, root)

    for passphrase in ("", "grün 7"):
        new = export(passphrase)
        ctl.text("tls", "set", file, input=passphrase.encode())
        assert serves(port, new) and old.cert.read_text() == new.cert.read_text()
    assert b"is wrong" in ctl.run("tls", "set", file, input=b"guess").stderr
    assert "needs its key file" in ctl.refused("tls", "set", new.cert)
    new = export("upload")
    assert broker.ask("tls set", pkcs12_base64=base64.b64encode(file.read_bytes()).decode(),
                      passphrase="upload")
    assert serves(port, new)


@pytest.mark.parametrize("beside_a_root", [False, True])
def test_an_issuing_ca_alone_admits_only_its_own_clients(daemon, tmp_path, beside_a_root):
    root, listener = Authority(tmp_path / "root"), TlsListener(tmp_path).asks_clients()
    plant, office = issuing_ca(root, "plant"), issuing_ca(root, "office")
    revoked = plant.issue("revoked")
    plant.revoke(revoked)
    trusted = joined(tmp_path / "ca", plant.pem, *([listener.authority.pem] * beside_a_root))
    listener.parameters.update(ca=trusted, crl=joined(tmp_path / "crl", plant.crl(), office.crl()))
    daemon(listener.option())

    def admits(certificate):
        try:
            with TlsClient(listener.port,
                           context(listener.authority, certificate, ssl.TLSVersion.TLSv1_2)):
                return True
        except OSError:
            return False

    assert admits(plant.issue("press")) != beside_a_root
    assert not admits(revoked)
    assert not admits(chained(office.issue("laptop"), office, root))
