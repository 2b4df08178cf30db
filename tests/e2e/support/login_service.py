"""A real HTTP server for auth.http_url."""

import contextlib
import http.server
import json
import threading

SHUTDOWN_POLL_S = 0.05
LONG_TIMEOUT = "--auth.http_timeout_ms=60000"  # The default is too short for a busy machine.


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        login = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.logins.append(login)
        answer = self.server.answer(login)
        if answer is None:  # Silent until the end of the test.
            self.server.over.wait()
            return
        status, body = answer
        self.send_response(status)
        if status != 204:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write(body)

    def log_message(self, *_):
        pass


def decide(login):
    right = login["password"] == f"{login['username']}-password"
    return 200, json.dumps({"result": "allow" if right else "deny"}).encode()


@contextlib.contextmanager
def backend(answer=decide, port=0, tls=None):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    server.daemon_threads = True
    server.logins, server.answer, server.over = [], answer, threading.Event()
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, args=(SHUTDOWN_POLL_S,))
    thread.start()
    try:
        yield server
    finally:
        server.over.set()
        server.shutdown()
        thread.join()
        server.server_close()


def url(server, scheme="http"):
    return f"--auth.http_url={scheme}://127.0.0.1:{server.server_address[1]}/login"
