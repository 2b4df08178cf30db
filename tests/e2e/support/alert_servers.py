"""The servers that receive alerts, on loopback: a real mail server and a webhook."""

import asyncio
import email
import email.policy
import http.server
import json
import ssl
import threading

from aiosmtpd.smtp import SMTP, AuthResult

from support.ports import free_port

MAIL_USER, MAIL_PASSWORD = "mq", "s3cret of mail"
UNKNOWN_RECIPIENT = "gone@example.com"


class MailServer:
    """aiosmtpd, which accepts mail only after STARTTLS and a login. Without a certificate it offers
    no STARTTLS."""

    def __init__(self, certificate):
        self.port = free_port()
        self.url = f"smtp://127.0.0.1:{self.port}"
        self.mails = []
        context = None
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate.cert, certificate.key)
        self._loop = asyncio.new_event_loop()
        self._server = self._loop.run_until_complete(self._loop.create_server(
            lambda: SMTP(self, hostname="localhost", loop=self._loop, tls_context=context,
                         require_starttls=True, auth_required=True, authenticator=self._log_in),
            "127.0.0.1", self.port))
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    @staticmethod
    def _log_in(_server, _session, _envelope, _mechanism, login):
        return AuthResult(success=tuple(login) == (MAIL_USER.encode(), MAIL_PASSWORD.encode()),
                          handled=False)

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        if address == UNKNOWN_RECIPIENT:
            return "550 No such mailbox"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, _session, envelope):
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.default))
        return "250 OK"

    def subjects(self):
        return [str(mail["Subject"]) for mail in self.mails]

    def close(self):
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._server.close()
        self._loop.close()


class Webhook:
    """Keeps the JSON of each POST if `status` is 200, and counts each GET as a heartbeat."""

    def __init__(self, host="127.0.0.1"):
        self.posts, self.heartbeats, self.status = [], 0, 200
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                status = hook.status if self.headers["Content-Type"] == "application/json" else 415
                if status == 200:
                    hook.posts.append(json.loads(body))
                self.respond(status)

            def do_GET(self):
                hook.heartbeats += 1
                self.respond(200)

            def respond(self, status):
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        self._server = http.server.HTTPServer((host, free_port()), Handler)
        self.url = f"http://{host}:{self._server.server_port}/hooks/s3cret"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def events(self):
        return [alert["event"] for post in self.posts for alert in post["alerts"]]

    def close(self):
        self._server.shutdown()
        self._server.server_close()
