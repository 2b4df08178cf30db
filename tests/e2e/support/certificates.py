"""Certificates that live as long as a test, made with the openssl command."""

import subprocess

CONFIG = """
[ca]
default_ca = own
[own]
dir = {directory}
database = {directory}/index.txt
new_certs_dir = {directory}
serial = {directory}/serial
crlnumber = {directory}/crlnumber
private_key = {directory}/ca.key
certificate = {directory}/ca.pem
default_md = sha256
default_days = 2
default_crl_days = 2
policy = any
[any]
commonName = optional
"""
PAST = ("20200101000000Z", "20200102000000Z")


def openssl(*words):
    done = subprocess.run(["openssl", *map(str, words)], capture_output=True, timeout=60)
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout.decode()


class Certificate:
    """The paths of a certificate and its key."""

    def __init__(self, cert, key):
        self.cert, self.key = cert, key

    def fingerprint(self):
        text = openssl("x509", "-in", self.cert, "-noout", "-fingerprint", "-sha256")
        return text.strip().split("=")[1].replace(":", "").lower()


class Authority:
    """Signs certificates in a directory of its own, and revokes them."""

    def __init__(self, directory, parent=None, dates=None):
        """With a `parent`, this is an intermediate CA; `dates` are its begin and its end."""
        directory.mkdir(parents=True)
        self.directory = directory
        self.pem = directory / "ca.pem"
        for name, text in (("index.txt", ""), ("index.txt.attr", "unique_subject = no\n"),
                           ("serial", "01\n"), ("crlnumber", "01\n"),
                           ("ca.cnf", CONFIG.format(directory=directory))):
            (directory / name).write_text(text)
        self.certificate = Certificate(self.pem, directory / "ca.key")
        if not parent:
            self._request("ca", f"/CN={directory.name}", self.pem, "-x509", "-days", 2)
            return
        self._request("ca", f"/CN={directory.name}", directory / "ca.csr")
        parent.sign(directory / "ca.csr", self.pem, "basicConstraints = critical,CA:TRUE", dates)

    def _request(self, name, subject, out, *words, key="ec"):
        kind = {"ec": ("ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"), "rsa": ("rsa:2048",)}
        openssl("req", "-newkey", *kind[key], "-nodes",
                "-subj", subject, "-keyout", self.directory / f"{name}.key", "-out", out, *words)

    def _ca(self, *words):
        return openssl("ca", "-batch", "-config", self.directory / "ca.cnf", *words)

    def issue(self, name, san="DNS:localhost,IP:127.0.0.1", subject=None, dates=None, key="ec"):
        """A certificate for `name`; `dates` are its begin and its end."""
        cert, request = self.directory / f"{name}.pem", self.directory / f"{name}.csr"
        self._request(name, subject or f"/CN={name}", request, key=key)
        extension = f"subjectAltName = {san}\n" if san else "basicConstraints = CA:FALSE"
        self.sign(request, cert, extension, dates)
        return Certificate(cert, self.directory / f"{name}.key")

    def sign(self, request, cert, extension, dates):
        extensions = request.with_suffix(".ext")
        extensions.write_text(extension)
        times = ("-startdate", dates[0], "-enddate", dates[1]) if dates else ()
        self._ca("-in", request, "-out", cert, "-notext", "-extfile", extensions, *times)

    def revoke(self, certificate):
        self._ca("-revoke", certificate.cert)

    def ocsp(self, certificate, name="ocsp.der", minutes=60):
        """Creates this authority's current OCSP response for the certificate."""
        request, answer = self.directory / "ocsp.req", self.directory / name
        openssl("ocsp", "-issuer", self.pem, "-cert", certificate.cert, "-no_nonce",
                "-reqout", request)
        openssl("ocsp", "-index", self.directory / "index.txt", "-rsigner", self.pem,
                "-rkey", self.directory / "ca.key", "-CA", self.pem, "-reqin", request,
                "-respout", answer, "-nmin", minutes)
        return answer

    def crl(self, dates=None):
        """Creates the current certificate revocation list; `dates` are its begin and its end."""
        path = self.directory / "crl.pem"
        times = ("-crl_lastupdate", dates[0], "-crl_nextupdate", dates[1]) if dates else ()
        self._ca("-gencrl", "-out", path, *times)
        return path
