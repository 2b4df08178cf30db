"""The settings of a broker under attack. Its own clients are anonymous, on loopback. The attackers
find listeners for plain MQTT, TLS and WebSocket."""

import subprocess

from support.certificates import Authority
from support.ports import free_port

USER, PASSWORD = "mallory", "let-me-in"
RULES = f"""\
topic readwrite good/#
topic readwrite bench/#
user {USER}
topic readwrite mallory/#
topic readwrite $share/#
"""
CONNECT_TIMEOUT_MS = 2000
RETAINED_MAX = 10_000
SUBSCRIPTIONS_MAX = 10_000


class Fortress:
    def __init__(self, directory, config=None):
        """With the file `config`, limits.connect_timeout_ms is left to it."""
        passwords, rules = directory / "passwords", directory / "rules"
        subprocess.run(["mosquitto_passwd", "-c", "-b", passwords, USER, PASSWORD], check=True,
                       timeout=60)
        rules.write_text(RULES)
        server = Authority(directory / "authority").issue("server")
        self.open_port, self.tls_port, self.web_port = free_port(), free_port(), free_port()
        self.options = (
            f"--listener=mqtt://0.0.0.0:{self.open_port}",
            f"--listener=mqtts://0.0.0.0:{self.tls_port}?cert={server.cert}&key={server.key}",
            f"--listener=ws://0.0.0.0:{self.web_port}/mqtt",
            f"--auth.password_file={passwords}", f"--auth.acl_file={rules}",
            f"--config={config}" if config else f"--limits.connect_timeout_ms={CONNECT_TIMEOUT_MS}",
            "--limits.max_packet_size=1M",
            "--limits.outbox_bytes=1M",
            f"--limits.max_retained_messages={RETAINED_MAX}",
            f"--limits.max_subscriptions={SUBSCRIPTIONS_MAX}",
        )

    def port_for(self, attack):
        if attack == "slow_tls":
            return self.tls_port
        return self.web_port if attack.startswith("web_") else self.open_port
