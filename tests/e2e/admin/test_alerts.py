"""The alerts that we ship, raised by a real Prometheus that looks at a real pair each second, and
waits seconds where it would wait a minute. tests/monitoring/alerts.yml has a story for each."""

import json
import re
import subprocess
import urllib.parse
import urllib.request

from support import wire
from support.capabilities import PING, require
from support.certificates import Authority
from support.pair import write_secret
from support.paths import ROOT, TOOLS
from support.ports import free_port
from support.wait import TIMEOUT_S, wait_until

FOR_S = 3  # Instead of a minute.


class Prometheus:
    def __init__(self, directory, ports, token):
        """`ports` are those of admin.http, by the name of the node."""
        self.url = f"http://127.0.0.1:{free_port()}"
        rules = (ROOT / "etc/prometheus/tandemq.rules.yml").read_text()
        rules = re.sub(r"(?<=interval: )\w+", "1s", rules)
        (directory / "rules.yml").write_text(re.sub(r"(?<=for: )1m", f"{FOR_S}s", rules))
        job = (ROOT / "etc/prometheus/tandemq.scrape.yml").read_text()
        job = re.sub(r"(?<=interval: )\w+", "1s", job)
        job = job.replace("/etc/prometheus/metrics.token", str(token))
        job = job.replace("/etc/prometheus/tandemq.rules.yml", "rules.yml")
        for name, port in ports.items():
            job = job.replace(f"{name}.example:9883", f"127.0.0.1:{port}")
        (directory / "prometheus.yml").write_text(job)
        self.process = subprocess.Popen(
            [TOOLS / "prometheus", f"--config.file={directory / 'prometheus.yml'}",
             f"--storage.tsdb.path={directory / 'tsdb'}",
             f"--web.listen-address={self.url.removeprefix('http://')}"],
            stderr=subprocess.DEVNULL)

    def ask(self, query):
        """The values by the first label of each; none while Prometheus starts."""
        words = urllib.parse.urlencode({"query": query})
        try:
            with urllib.request.urlopen(f"{self.url}/api/v1/query?{words}",
                                        timeout=TIMEOUT_S) as answer:
                found = json.load(answer)["data"]["result"]
        except OSError:
            return {}
        return {next(iter(one["metric"].values()), ""): one["value"][1] for one in found}

    def fired(self, within="2s"):
        query = f'group by (alertname) (count_over_time(ALERTS{{alertstate="firing"}}[{within}]))'
        return {name.removeprefix("Tandemq") for name in self.ask(query)}

    def await_alerts(self, *names):
        wait_until(lambda: self.fired() == set(names), f"the alerts {names}", self.fired)

    def await_scrapes(self):
        wait_until(lambda: self.ask("sum(up)") == {"": "2"}, "a scrape of both nodes")

    def stop(self):
        self.process.terminate()
        assert self.process.wait(TIMEOUT_S) == 0


def test_a_switchover_is_silent_and_what_goes_wrong_is_not(pair, tmp_path):
    ports = {"a": free_port(), "b": free_port()}
    token = write_secret(tmp_path / "token")
    one = pair("--limits.max_connections=10", "--limits.max_queued_messages=100",
               f"--admin.http_token_file={token}", policy="heartbeat",
               own=lambda name: [f"--admin.http=127.0.0.1:{ports[name]}"])
    one.await_sync()
    prometheus = Prometheus(tmp_path, ports, token)
    try:
        prometheus.await_scrapes()
        one.switch_over(one.primary)
        one.await_sync()
        leads = f'tandemq_role{{role="primary", instance=~".*:{ports[one.primary.name]}"}} == 1'
        one.until(lambda: prometheus.ask(leads) and not prometheus.ask("ALERTS"),
                  "the new primary to be scraped, with no alert pending")

        with one.connected(client_id="away", clean=False, props={"session_expiry": 100}) as away:
            away.subscribe(("t", 1))
            away.disconnect()
        clients = [one.connected() for _ in range(9)]
        for _ in range(90):
            clients[0].publish("t", "x", 1)
        one.standby.kill()
        wrong = {"ConnectionsNearLimit", "QueueNearLimit", "NodeDown", "NoFailover"}
        prometheus.await_alerts(*wrong)

        for client in clients:
            client.disconnect()
        one.primary.ctl("queue", "purge", "away", "--force")
        one.standby.launch()
        prometheus.await_alerts()
        assert prometheus.fired(within="10m") == wrong
    finally:
        prometheus.stop()


def test_the_board_and_the_documentation_name_what_a_pair_exports(pair, tmp_path):
    """The witness has its metrics only where there is one (test_net_witness.py)."""
    require(PING)  # For the gateway.
    ports = {"a": free_port(), "b": free_port()}
    beats = {"a": free_port(), "b": free_port()}
    other = {"a": "b", "b": "a"}
    token = write_secret(tmp_path / "token")
    server = Authority(tmp_path / "authority").issue("server")
    (tmp_path / "bridges.conf").write_text(
        f"[west]\naddress = mqtt://127.0.0.1:{free_port()}\ntopic = hall/# out 1\n")
    one = pair(f"--admin.http_token_file={token}", "--audit.destination=stderr",
               f"--bridge.file={tmp_path / 'bridges.conf'}", "--failover.gateway=127.0.0.1",
               f"--alert.webhook=http://127.0.0.1:{free_port()}/",
               "--failover.relay=true", policy="gateway", own=lambda name: [
                   f"--admin.http=127.0.0.1:{ports[name]}",
                   f"--listener=wss://127.0.0.1:{free_port()}?cert={server.cert}"
                   f"&key={server.key}&proxy=127.0.0.1",
                   f"--heartbeat.listen=127.0.0.1:{beats[name]}",
                   f"--heartbeat.peer=127.0.0.1:{beats[other[name]]}",
                   f"--follower.listen=127.0.0.1:{free_port()}"])
    one.await_sync()
    with one.primary.connected(wire.V5, "$sink/archive", props={"session_expiry": 3600}) as sink:
        sink.subscribe(("hall/#", 1))
    board = json.loads((ROOT / "etc/grafana/tandemq.json").read_text())
    sources = [*board["annotations"]["list"], *(target for panel in board["panels"]
                                                for target in panel.get("targets", ()))]
    queries = [source["expr"].replace("$__rate_interval", "5m").replace("$pair", ".*")
               for source in sources]
    assert len(queries) > 20
    prometheus = Prometheus(tmp_path, ports, token)
    try:
        prometheus.await_scrapes()
        # What is compared with 0 has no value as long as all is well.
        one.until(lambda: all(prometheus.ask(query) or query.endswith("> 0") for query in queries),
                  "a value for each query of the board")
        # Of all scrapes: one that takes more than its second ends the series of that node.
        exported = prometheus.ask(
            'count by (__name__) (last_over_time({__name__=~"tandemq_.*"}[10m]))')
    finally:
        prometheus.stop()
    exported = {re.sub("_(bucket|sum|count)$", "", name) for name in exported}
    documented = set(re.findall(r"\n\| `(tandemq_\w+)", (ROOT / "docs/reference/metrics.md").read_text()))
    assert {name for name in documented if "_witness_" not in name} == exported

    rules = [{"record": f"board:{at}", "expr": query} for at, query in enumerate(queries)]
    (tmp_path / "board.yml").write_text(json.dumps({"groups": [{"name": "board", "rules": rules}]}))
    checked = subprocess.run([TOOLS / "promtool", "check", "rules", tmp_path / "board.yml"],
                             capture_output=True, text=True, check=False)
    assert checked.returncode == 0, checked.stderr
