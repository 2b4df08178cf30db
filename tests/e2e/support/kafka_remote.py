"""The stand-in for Kafka in another network namespace, for the tests of packages, images and the
chart. kcat writes and reads its records from within that namespace."""

import subprocess
import sys

from support.kafka_standin_session import USER
from support.paths import SUPPORT
from support.wait import TIMEOUT_S, wait_until

PORT = 9092  # The namespace belongs to one test.


class RemoteKafka:
    """Runs for a `with` block. Each topic has one partition."""

    def __init__(self, words, *topics, host=None, password=None):
        """`words` is the prefix that runs a command in the namespace. Without `host`, the stand-in
        listens on loopback. With `password`, the stand-in requires a SASL login as USER."""
        self.address = f"{host or '127.0.0.1'}:{PORT}"
        self.kcat = [*words, "kcat", "-q", "-b", self.address]
        if password:
            self.kcat += ["-Xsecurity.protocol=sasl_plaintext", "-Xsasl.mechanism=PLAIN",
                          f"-Xsasl.username={USER}", f"-Xsasl.password={password}"]
        self.process = subprocess.Popen(
            [*words, sys.executable, "-m", "support.kafka_standin",
             self.address if host else str(PORT), *(f"{topic}:1" for topic in topics),
             *([f"--password={password}"] if password else [])],
            cwd=SUPPORT.parent, stdin=subprocess.DEVNULL)

    def __enter__(self):
        def is_ready():
            assert self.process.poll() is None, "the stand-in for Kafka has ended"
            return subprocess.run([*self.kcat, "-L", "-m", "1"], capture_output=True,
                                  timeout=TIMEOUT_S, check=False).returncode == 0

        try:
            wait_until(is_ready, "the stand-in for Kafka")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def produce(self, topic, key, value):
        subprocess.run([*self.kcat, "-P", "-t", topic, "-k", key], input=f"{value}\n", text=True,
                       timeout=TIMEOUT_S, check=True)

    def expect(self, topic, wanted, log):
        """Waits for the last of `wanted`, pairs of a key and a value. The topic must then have
        exactly these committed records. `log` returns the text for a failure."""
        def records():
            assert self.process.poll() is None, "the stand-in for Kafka has ended"
            read = subprocess.run([*self.kcat, "-C", "-e", "-t", topic, "-f", r"%k\t%s\n", "-X",
                                   "isolation.level=read_committed", "-X", "fetch.wait.max.ms=50"],
                                  capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
            found = [tuple(line.split("\t")) for line in read.stdout.splitlines()]
            return wanted[-1] in found and found

        assert wait_until(records, f"{wanted[-1]} in {topic}", log) == wanted
