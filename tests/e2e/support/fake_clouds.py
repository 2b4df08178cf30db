"""Fakes of the parts of the APIs of Hetzner Cloud and of EC2 that packaging/cloud uses, written
from the providers' documentation. Each machine has a metadata service under a path of its name."""

import hashlib
import hmac
import http.server
import json
import re
import threading
import urllib.parse

from support.paths import ROOT

SCRIPTS = ROOT / "packaging/cloud"
ELSEWHERE = 110  # The exit code of `check`.


class _Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        cloud = self.server.cloud
        with cloud.lock:
            cloud.on_request()
            status, text = cloud.respond(self)
        try:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(text.encode())
        except ConnectionError:  # The daemon has killed the script.
            pass

    do_GET = do_PUT = do_POST = respond

    def log_message(self, *_):
        pass


class _Cloud:
    """Serves inside a `with`. One address exists, and `holder` names the machine that has it."""

    def __init__(self, address, host="127.0.0.1"):
        self.address = address
        self.holder = None
        self.moves = []  # The machines that have asked for the address.
        self.read_only = set()  # The machines whose key may not move it.
        self.on_request = lambda: None
        self.lock = threading.Lock()
        self.server = http.server.ThreadingHTTPServer((host, 0), _Handler, bind_and_activate=False)
        self.server.socket.bind((host, 0))  # server_bind() would look the host's name up.
        self.server.server_activate()
        self.server.cloud = self
        self.url = f"http://{host}:{self.server.socket.getsockname()[1]}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()


class Hetzner(_Cloud):
    SCRIPT = SCRIPTS / "vip-hetzner"
    SECRET = "Zm9yIHRlc3RzIG9ubHk0"
    SERVERS = {"a": 101, "b": 102}

    def environment(self, machine, directory):
        token = directory / f"{machine}.token"
        token.write_text(f"{self.SECRET}{machine}\n")
        return {"HCLOUD_ENDPOINT": f"{self.url}/v1", "HCLOUD_TOKEN_FILE": str(token),
                "HCLOUD_METADATA_ENDPOINT": f"{self.url}/{machine}"}

    def respond(self, request):
        if found := re.fullmatch(r"/(\w+)/instance-id", request.path):
            return 200, str(self.SERVERS[found[1]])
        status, response = self._api(request)
        return status, json.dumps(response, indent=2)

    def _api(self, request):
        machine = request.headers.get("Authorization", "").removeprefix(f"Bearer {self.SECRET}")
        if machine not in self.SERVERS:
            return 401, {"error": {"code": "unauthorized"}}
        if request.command != "GET" and machine in self.read_only:
            return 403, {"error": {"code": "token_readonly"}}
        if found := re.fullmatch(r"/v1/floating_ips\?per_page=50&page=([12])", request.path):
            # Another address fills the first page.
            floating_ip, next_page = ({"id": 6, "ip": "203.0.113.99", "server": 101}, 2)
            if found[1] == "2":
                floating_ip = {"id": 7, "ip": self.address, "server": self.SERVERS.get(self.holder)}
                next_page = None
            return 200, {"floating_ips": [{**floating_ip, "home_location": {"id": 1}}],
                         "meta": {"pagination": {"next_page": next_page}}}
        if (request.command, request.path) == ("POST", "/v1/floating_ips/7/actions/assign"):
            [target] = [name for name, server in self.SERVERS.items()
                        if {"server": server} == json.loads(request.body)]
            self.moves.append(target)
            return 201, {"action": {"id": len(self.moves), "status": "running", "error": None}}
        if found := re.fullmatch(r"/v1/actions/(\d+)", request.path):
            self.holder = self.moves[int(found[1]) - 1]  # Only a script that waits sees this.
            return 200, {"action": {"id": int(found[1]), "status": "success", "error": None}}
        return 404, {"error": {"code": "not_found"}}


class Aws(_Cloud):
    """With `is_elastic` false, the address is a secondary private one."""

    SCRIPT = SCRIPTS / "vip-aws"
    SECRET = "c2VjcmV0/for+tests"
    REGION = "eu-west-1"
    is_elastic = True

    def environment(self, machine, _=None):
        return {"AWS_ENDPOINT_URL_EC2": self.url,
                "AWS_EC2_METADATA_SERVICE_ENDPOINT": f"{self.url}/{machine}"}

    def respond(self, request):
        if found := re.fullmatch(r"/(\w+)/latest/(.*)", request.path):
            return self._metadata(request, *found.groups())
        machine = self._signer(request)
        if not machine:
            return self._error(401, "AuthFailure")
        return self._api(machine, dict(urllib.parse.parse_qsl(request.body.decode())))

    def _metadata(self, request, machine, path):
        if (request.command, path) == ("PUT", "api/token"):
            has_ttl = "X-aws-ec2-metadata-token-ttl-seconds" in request.headers
            return (200, f"{self.SECRET}==") if has_ttl else (400, "")
        if request.headers.get("X-aws-ec2-metadata-token") != f"{self.SECRET}==":
            return 401, ""
        has_it = self.holder == machine and not self.is_elastic
        items = {
            "iam/security-credentials/": "mq",
            "iam/security-credentials/mq": json.dumps(
                {"Code": "Success", "AccessKeyId": machine, "SecretAccessKey": self.SECRET,
                 "Token": f"{self.SECRET}="}, indent=2, separators=(",", " : ")),
            "placement/region": self.REGION,
            "mac": "02:00:00:00:00:01",
            "network/interfaces/macs/02:00:00:00:00:01/interface-id": f"eni-{machine}",
            "network/interfaces/macs/02:00:00:00:00:01/local-ipv4s":
                f"{self.address}1" + (f"\n{self.address}" if has_it else "")}
        item = items.get(path.removeprefix("meta-data/"))
        return (200, item) if item else (404, "")

    def _signer(self, request):
        """Returns the access key of a request with a valid Signature Version 4, or else None."""
        found = re.fullmatch(
            rf"AWS4-HMAC-SHA256 Credential=(\w+)/(\d+/{self.REGION}/ec2/aws4_request), "
            r"SignedHeaders=(\S+), Signature=(\w+)", request.headers.get("Authorization", ""))
        if not found or request.headers.get("X-Amz-Security-Token") != f"{self.SECRET}=":
            return None
        machine, scope, names, signature = found.groups()
        headers = "".join(f"{name}:{request.headers[name]}\n" for name in names.split(";"))
        canonical = "\n".join((request.command, request.path, "", headers, names,
                               hashlib.sha256(request.body).hexdigest()))
        signed = "\n".join(("AWS4-HMAC-SHA256", request.headers["X-Amz-Date"], scope,
                            hashlib.sha256(canonical.encode()).hexdigest()))
        key = f"AWS4{self.SECRET}".encode()
        for part in (*scope.split("/"), signed):
            key = hmac.digest(key, part.encode(), "sha256")
        return machine if key.hex() == signature else None

    def _api(self, machine, asked):
        if asked["Action"] == "DescribeAddresses":
            assert asked["Filter.1.Name"] == "public-ip"
            if not self.is_elastic or asked["Filter.1.Value.1"] != self.address:
                return 200, "<DescribeAddressesResponse><addressesSet/></DescribeAddressesResponse>"
            holder = self.holder and f"<networkInterfaceId>eni-{self.holder}</networkInterfaceId>"
            return 200, (f"<DescribeAddressesResponse><addressesSet><item>\n"
                         f"<allocationId>eipalloc-7</allocationId>{holder or ''}\n"
                         f"</item></addressesSet></DescribeAddressesResponse>")
        move = ({"Action": "AssociateAddress", "AllocationId": "eipalloc-7",
                 "AllowReassociation": "true"} if self.is_elastic else
                {"Action": "AssignPrivateIpAddresses", "PrivateIpAddress.1": self.address,
                 "AllowReassignment": "true"})
        is_dry = self.is_elastic and asked.pop("DryRun", "") == "true"
        if asked != {**move, "Version": "2016-11-15", "NetworkInterfaceId": f"eni-{machine}"}:
            return self._error(400, "InvalidParameterValue")
        if machine in self.read_only:
            return self._error(403, "UnauthorizedOperation")
        if is_dry:
            return self._error(412, "DryRunOperation")
        self.moves.append(machine)
        self.holder = machine
        return 200, "<Response><return>true</return></Response>"

    @staticmethod
    def _error(status, code):
        return status, f"<Response><Errors><Error><Code>{code}</Code></Error></Errors></Response>"
