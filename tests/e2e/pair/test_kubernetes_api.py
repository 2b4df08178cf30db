"""A pair with a Lease as its witness and a Service for its clients, against a stand-in API."""

import pytest

from support.doctor import ERROR, await_finding
from support.fake_kubernetes import FakeKubernetes


@pytest.fixture
def api(tmp_path):
    with FakeKubernetes(tmp_path) as server:
        yield server
        server.shutdown()


@pytest.fixture
def start(api, pair):
    """A function that lets a pair start by itself; a leads, and b is in sync."""

    def start_pair():
        cluster = pair(*api.options, policy="heartbeat", starts_itself=True,
                       own=lambda name: (f"--kubernetes.pod=pod-{name}",))
        assert cluster.find_primary().name == "a", cluster.text()
        cluster.await_sync()
        return cluster

    return start_pair


def is_ready(node):
    return node.ask("health")["ready"]


def has_problem(node, kind, words):
    return any(row.get("kind") == kind and not row.get("resolved") and words in row["text"]
               for row in node.ask_rows("problems") or [])


def test_a_pair_outlasts_a_deleted_lease_and_an_outage_of_the_api(api, start):
    pair = start()
    a, b = pair.nodes
    pair.until(lambda: is_ready(a), "a to confirm the selector")
    assert (api.holder(), api.selected_pod()) == ("a", "pod-a")

    api.delete_lease()
    pair.until(lambda: api.holder() == "a", "a to create the Lease again")
    assert api.objects["leases"]["metadata"]["labels"] == {"chart": "1"}
    pair.until(lambda: b.status()["failover"]["serves_if_peer_dies"], "b to read that it is listed")

    api.is_away = True
    pair.until(lambda: b.status()["failover"]["verdict"]["state"] == "blocked", "the verdict")
    for node in pair.nodes:
        pair.until(lambda: has_problem(node, "kubernetes_api", "Lease iot/mq"), "the problem")
        assert is_ready(node), pair.text()
    assert a.leads()

    a.kill()
    pair.until(lambda: not is_ready(b), "b to miss its primary")
    assert not b.leads()
    api.is_away = False
    pair.await_takeover()
    pair.until(lambda: is_ready(b), "b to confirm the selector")
    assert (api.holder(), api.selected_pod()) == ("b", "pod-b")


def test_a_missing_right_on_the_service_is_named_and_moves_no_role(api, start):
    api.denied.add("patch")
    pair = start()
    a, b = pair.nodes
    term = a.status()["term"]
    lacks = "cannot patch the Service iot/mq: the service account lacks the verb 'patch'"
    assert not is_ready(a)
    pair.until(lambda: has_problem(a, "unreachable", lacks), "the problem of a")
    pair.until(lambda: has_problem(b, "kubernetes_api", lacks) and not is_ready(b), "b to notice")
    await_finding(a, "vip", ERROR, lacks)

    api.denied.clear()
    pair.until(lambda: is_ready(a) and is_ready(b), "both to be ready")
    assert (api.selected_pod(), a.status()["term"]) == ("pod-a", term)
