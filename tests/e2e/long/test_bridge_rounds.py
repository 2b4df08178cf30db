"""20 rounds of what tests/e2e/bridges/test_bridge.py does in two, with Mosquitto's own timeouts; and
Node-RED, which is too large for CI. The times are printed."""

import itertools
import json
import pathlib
import subprocess
import time
import urllib.request

import pytest

from support.bridged import VERSIONS, Sites
from support.bridges import expect_ten
from support.ports import free_port
from support.wait import wait_until

ROUNDS = 20


@pytest.mark.parametrize("version", VERSIONS)
def test_rounds(pair, tmp_path, version):
    cluster = pair()
    cluster.await_sync()
    sites = Sites(tmp_path, cluster, *VERSIONS[version])

    def fail_over():
        cluster.await_sync()
        cluster.kill()
        cluster.launch()

    def switch_over():
        cluster.await_sync()
        cluster.switch_over(cluster.standby)

    try:
        for number, harm in zip(range(1, ROUNDS + 1),
                                itertools.cycle((fail_over, sites.restart_edge, switch_over))):
            sites.burst()
            tries = len(sites.address.links)
            harm()
            sites.burst()
            wait_until(lambda before=tries: len(sites.address.links) > before, "the next try")
            began = time.monotonic()
            sites.check()
            print(f"{version} round {number:2}: {harm.__name__}, all there "
                  f"{time.monotonic() - began:.1f} s after the next connection", flush=True)
    finally:
        sites.close()


NODES = [
    {"id": "tab", "type": "tab", "label": "flow"},
    {"id": "broker", "type": "mqtt-broker", "broker": "127.0.0.1", "clientid": "node-red",
     "autoConnect": True, "protocolVersion": "4", "keepalive": "60", "cleansession": True,
     "usetls": False, "birthTopic": "", "closeTopic": "", "willTopic": ""},
    {"id": "http", "z": "tab", "type": "http in", "url": "/go", "method": "get",
     "wires": [["split", "reply"]]},
    {"id": "reply", "z": "tab", "type": "http response", "statusCode": "200", "wires": []},
    {"id": "split", "z": "tab", "type": "function", "outputs": 1, "wires": [["out"]],
     "func": "node.send({topic: 'no', payload: 'x'});"
             "for (let i = 0; i < 10; ++i) node.send({topic: 'ok/red', payload: String(i)});"},
    {"id": "out", "z": "tab", "type": "mqtt out", "topic": "", "qos": "1", "retain": "false",
     "broker": "broker", "wires": []},
]


def test_node_red(strict, tmp_path):
    subprocess.run(["npm", "install", "--silent", "--no-audit", "--prefix", tmp_path, "node-red@3"],
                   check=True, timeout=900)
    port = free_port()
    flows = [dict(node, port=str(strict[1].port)) if node["id"] == "broker" else node
             for node in NODES]
    (tmp_path / "flows.json").write_text(json.dumps(flows))
    red = subprocess.Popen(
        ["node", pathlib.Path(tmp_path, "node_modules/node-red/red.js"), "--userDir", tmp_path,
         "--port", str(port), "flows.json"], stdout=subprocess.DEVNULL)
    try:
        wait_until(lambda: strict[1].links, "Node-RED to connect")
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/go", timeout=30) as answer:
            assert answer.status == 200
        expect_ten(strict)
    finally:
        red.terminate()
        red.wait(30)
