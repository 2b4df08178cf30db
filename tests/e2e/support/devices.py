"""mbedTLS, Python and mosquitto_pub check the certificate of a listener, as devices do."""

import ssl
import subprocess

from support.client import TIMEOUT_S
from support.paths import SUPPORT
from support.tls_client import TlsClient


class Devices:
    def __init__(self, directory):
        self.program = directory / "mbedtls_client"
        subprocess.run(["g++", "-o", self.program, SUPPORT / "mbedtls_client.cpp", "-lmbedtls",
                        "-lmbedx509", "-lmbedcrypto"], check=True)

    def mbedtls_error(self, address, port, ca, name):
        """Empty if mbedTLS accepts the certificate for `name`."""
        done = subprocess.run([self.program, address, str(port), ca, name], capture_output=True,
                              text=True, timeout=TIMEOUT_S)
        assert done.returncode in (0, 1), done
        return done.stdout

    def expect_trust(self, address, port, ca, login, *names):
        """mosquitto_pub checks the address; the others check each of `names`, too."""
        strict = ssl.create_default_context(cafile=str(ca))
        strict.verify_flags |= ssl.VERIFY_X509_STRICT  # The default since Python 3.13.
        for name in (address, *names):
            assert self.mbedtls_error(address, port, ca, name) == ""
            with TlsClient(port, strict, host=name, address=address) as client:
                client.connect(**login)
        subprocess.run(["mosquitto_pub", "-h", address, "-p", str(port), "--cafile", ca, "-u",
                        login["user"], "-P", login["password"], "-t", "t", "-m", "m", "-q", "1"],
                       check=True, timeout=TIMEOUT_S)
