"""JSON Web Tokens, signed with the openssl command."""

import base64
import functools
import hashlib
import hmac
import json
import subprocess
import time

from support.client import TIMEOUT_S, unique
from support.logins import written

SECRET = "0123456789abcdef0123456789abcdef"
ISSUER, AUDIENCE = "https://id.example", "tandemq"
ALGORITHMS = {
    "RS256": ["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"],
    "ES256": ["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"],
    "EdDSA": ["-algorithm", "ED25519"],
}


def openssl(*words, data=None):
    done = subprocess.run(["openssl", *map(str, words)], input=data, check=True,
                          capture_output=True, timeout=TIMEOUT_S)
    return done.stdout


def url64(data):
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def raw_signature(der):
    """r and s of ES256 (RFC 7518 section 3.4) from SEQUENCE { INTEGER, INTEGER }."""
    numbers, at = b"", 2
    for _ in range(2):
        size = der[at + 1]
        numbers += int.from_bytes(der[at + 2:at + 2 + size], "big").to_bytes(32, "big")
        at += 2 + size
    return numbers


class Key:
    """A key pair of openssl, or the secret."""

    def __init__(self, directory, alg, kid=None):
        self.alg, self.kid = alg, kid or alg
        self.path = directory / f"{unique('key')}.pem"
        if alg != "HS256":
            openssl("genpkey", *ALGORITHMS[alg], "-out", self.path)

    def pem(self):
        return openssl("pkey", "-in", self.path, "-pubout").decode()

    @functools.cached_property
    def jwk(self):
        common = {"kid": self.kid, "alg": self.alg, "use": "sig"}
        if self.alg == "HS256":
            return {"kty": "oct", "k": url64(SECRET.encode()), **common}
        if self.alg == "RS256":
            modulus = openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().strip()
            return {"kty": "RSA", "n": url64(bytes.fromhex(modulus.split("=")[1])), "e": "AQAB",
                    **common}
        der = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER")
        if self.alg == "ES256":
            return {"kty": "EC", "crv": "P-256", "x": url64(der[-64:-32]), "y": url64(der[-32:]),
                    **common}
        return {"kty": "OKP", "crv": "Ed25519", "x": url64(der[-32:]), **common}

    def sign(self, message):
        if self.alg == "HS256":
            return hmac.new(SECRET.encode(), message, hashlib.sha256).digest()
        if self.alg == "EdDSA":
            path = self.path.with_suffix(".message")
            path.write_bytes(message)
            return openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.path, "-in", path)
        signature = openssl("dgst", "-sha256", "-sign", self.path, data=message)
        return raw_signature(signature) if self.alg == "ES256" else signature

    def token(self, header=None, **claims):
        header = {"alg": self.alg, "kid": self.kid, **(header or {})}
        claims = {"sub": "ann", "iss": ISSUER, "aud": AUDIENCE, "exp": int(time.time()) + 600,
                  **claims}
        claims = {name: value for name, value in claims.items() if value is not None}
        message = f"{url64(header)}.{url64(claims)}".encode()
        return f"{message.decode()}.{url64(self.sign(message))}"


def key_set(path, *keys):
    return written(path, json.dumps({"keys": [key.jwk for key in keys]}))


def token_options(path, *more):
    return (f"--auth.jwt_keys={path}", f"--auth.jwt_issuer={ISSUER}",
            f"--auth.jwt_audience={AUDIENCE}", "--auth.anonymous=false",
            "--auth.max_failures=0", *more)
