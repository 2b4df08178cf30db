"""A stand-in for the Kubernetes API on loopback, without TLS. It has the Lease and the Service "mq"
as the chart creates them."""

import http.server
import itertools
import json
import threading

from support.ports import free_port

POD_LABEL = "statefulset.kubernetes.io/pod-name"
VERBS = {"GET": "get", "PUT": "update", "PATCH": "patch"}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        resource = self.path.partition("?")[0].split("/")[-2]
        with self.server.lock:
            status, response = self.server.execute(VERBS[self.command], resource,
                                                   json.loads(body or "{}"), "dryRun" in self.path)
            text = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_PATCH = respond

    def log_message(self, *_):
        """Keeps the output of the test clean."""


class FakeKubernetes(http.server.ThreadingHTTPServer):
    def __init__(self, directory):
        super().__init__(("127.0.0.1", free_port()), Handler)
        self.lock = threading.Lock()
        self.is_away = False  # Each request gets HTTP 503.
        self.denied = set()  # The verbs that the service account lacks.
        self._versions = map(str, itertools.count(1))
        self.objects = {
            resource: {"kind": kind, "spec": {}, "metadata": {
                "name": "mq", "uid": "first", "resourceVersion": "0", "labels": {"chart": "1"}}}
            for resource, kind in (("leases", "Lease"), ("services", "Service"))}
        (directory / "token").write_text("token")
        (directory / "namespace").write_text("iot")
        self.options = (f"--kubernetes.api=http://127.0.0.1:{self.server_port}",
                        f"--kubernetes.credentials_dir={directory}",
                        "--witness.kubernetes_lease=mq", "--vip.kubernetes_service=mq")
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def execute(self, verb, resource, sent, dry_run):
        """Returns the status and the body of the response."""
        if self.is_away:
            return 503, {"message": "the server is shutting down"}
        if verb in self.denied:
            return 403, {"message": f'User "mq" cannot {verb} resource "{resource}"'}
        stored, metadata = self.objects.get(resource), sent.get("metadata", {})
        if not stored and verb != "update":
            return 404, {"reason": "NotFound", "details": {"name": "mq", "kind": resource}}
        if verb == "get":
            return 200, stored
        version = stored["metadata"]["resourceVersion"] if stored else None
        if metadata.get("resourceVersion", version if verb == "patch" else None) != version:
            return 409, {"message": "the object has been modified"}
        if verb == "patch":
            sent = {**stored, "spec": sent["spec"], "metadata": {**stored["metadata"], **metadata}}
        sent["metadata"]["resourceVersion"] = next(self._versions)
        sent["metadata"].setdefault("uid", sent["metadata"]["resourceVersion"])
        if not dry_run:
            self.objects[resource] = sent
        return 200, sent

    def handle_error(self, *_):
        """Ignores the broken connections of nodes that were killed."""

    def selected_pod(self):
        return self.objects["services"]["spec"].get("selector", {}).get(POD_LABEL)

    def holder(self):
        return self.objects.get("leases", {}).get("spec", {}).get("holderIdentity")

    def delete_lease(self):
        with self.lock:
            del self.objects["leases"]
