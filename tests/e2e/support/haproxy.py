"""A real HAProxy before the daemon, on loopback: it speaks the PROXY protocol to it."""

import subprocess

from support.ports import free_port, is_listening
from support.wait import wait_until

CONFIG = """
defaults
  mode tcp
  timeout connect 60s
  timeout check 60s
  timeout client 60s
  timeout server 60s
frontend clients
  bind 127.0.0.1:{port} {bind}
  default_backend broker
backend broker
  server node 127.0.0.1:{to} source {source} {server}
"""
# Where it comes from: another address than that of the tests, though of the same machine.
SOURCE = "127.0.0.9"


class Haproxy:
    """Leaves with `with`. `server` are the words of HAProxy about the daemon."""

    def __init__(self, directory, to, server, bind=""):
        self.port = free_port()
        file = directory / f"haproxy-{self.port}.cfg"
        file.write_text(CONFIG.format(port=self.port, to=to, server=server, bind=bind,
                                      source=SOURCE))
        self.process = subprocess.Popen(["haproxy", "-db", "-f", str(file)],
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def __enter__(self):
        def listens():
            assert self.process.poll() is None, self.process.stdout.read()
            return is_listening(self.port)

        try:
            wait_until(listens, "HAProxy to listen")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()
