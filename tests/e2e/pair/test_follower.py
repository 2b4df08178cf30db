"""A follower at another site: it has everything, no commit waits for it, and it leads only when an
operator promotes it."""

import contextlib
import http.client
import json
import shutil

import pytest

from support.ctl import ctl_of
from support.flow import Flow, Queue
from support.followed import Sites, numbers_for
from support.monitoring import http_port
from support.pair import rows

WINDOW = 16  # The maximum number of a flow's messages in flight, and thus in one record.


@pytest.fixture
def sites(tmp_path):
    """A function that starts a pair and its follower."""
    with contextlib.ExitStack() as stack:
        yield lambda *options, **how: stack.enter_context(Sites(tmp_path, *options, **how))


def refusal(node, *words):
    done = node.ctl(*words)
    assert done.returncode == 1, (done.returncode, done.stdout, done.stderr)
    return done.stderr


def test_a_site_is_lost_and_the_follower_goes_on(sites):
    deployment = sites()
    queue = Queue(deployment.pair)
    with deployment.pair.connected() as client:
        client.publish("state", b"on", qos=1, retain=True)
    with Flow(deployment.pair, window=WINDOW, rate=500) as flow:
        deployment.until(lambda: flow.acknowledged > 200, "messages")
        deployment.await_follower()

        # The pair fails over; the follower goes on with the new primary.
        deployment.pair.await_sync()
        deployment.pair.kill()
        deployment.pair.launch()
        before = flow.acknowledged
        deployment.until(lambda: flow.acknowledged > before + 200 and deployment.follows(),
                         "the follower to go on with the new primary")

        # The site is lost, with what the last report named and what was acknowledged since.
        acknowledged = flow.acknowledged
        report = deployment.fresh_report()
        deployment.lose_site()
        flow.broker = deployment.far
        at_loss = flow.acknowledged
        assert not deployment.far.leads()
        deployment.until(lambda: not deployment.far.status()["peer"]["connected"],
                         "the end of the link")
        promoted = deployment.far.ctl("promote")
        assert promoted.returncode == 0, promoted.stderr + deployment.far.text()
        answer = json.loads(promoted.stdout)
        assert answer["role"] == "primary" and "systemctl disable tandemq" in answer["next"]
        deployment.until(lambda: flow.acknowledged > at_loss + 200, "clients to go on")
    kept = numbers_for(queue, deployment.far, flow.acknowledged)
    lost = set(range(1, flow.acknowledged + 1)) - kept
    reported = report["lag_records"] * WINDOW + at_loss + WINDOW - acknowledged
    assert len(lost) <= reported, f"lost {sorted(lost)}, reported {report}"
    assert not lost or min(lost) > acknowledged - report["lag_records"] * WINDOW
    with deployment.far.connected() as client:
        client.subscribe("state")
        client.take(b"on", topic="state")

    # It leads again after a restart, although it has never been in a pair.
    deployment.far.kill()
    deployment.far.launch()
    deployment.until(deployment.far.leads, "the promoted follower to lead again")


def test_no_commit_waits_for_a_follower_that_stands_still(sites):
    deployment = sites()
    queue = Queue(deployment.pair)
    deployment.await_equal()
    deployment.far.pause()
    try:
        with deployment.pair.connected() as client:
            client.publish(queue.topic, b"first", qos=1)
        assert deployment.fresh_report()["connected"], "a commit has waited until the link ended"
        with Flow(deployment.pair, queue.topic, window=WINDOW) as flow:
            deployment.until(lambda: flow.acknowledged > 2000, "messages")
        deployment.until(lambda: deployment.report()["lag_records"] > 50, "the report of the lag")
        assert deployment.report()["lag_ms"] > 0 and deployment.report()["lag_bytes"] > 0
    finally:
        deployment.far.go_on()
    deployment.await_equal()
    assert deployment.far.status()["lsn"] == deployment.pair.primary.status()["lsn"]


def test_there_is_no_switchover_between_sites(sites):
    deployment = sites()
    deployment.await_equal()
    assert "no switchover between sites" in refusal(deployment.far, "switchover")


def console_login(signer, node):
    """Returns the HTTP status with which `node` answers a console code of `signer`."""
    code = ctl_of(signer).record("console")["url"].split("/#")[1]
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", http_port(node))) as line:
        line.request("POST", "/v1/login", json.dumps({"code": code}))
        return line.getresponse().status


def test_a_follower_cannot_sign_console_logins_for_the_pair(sites):
    deployment = sites("--admin.http=127.0.0.1:0")
    # The primary refuses the codes of a standby that is not connected.
    deployment.pair.await_sync()
    deployment.await_equal()
    assert console_login(deployment.far, deployment.pair.primary) == 401
    assert console_login(deployment.pair.standby, deployment.pair.primary) == 200
    assert console_login(deployment.far, deployment.far) == 200


def test_a_follower_that_was_away_too_long_gets_everything_anew(sites):
    deployment = sites("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=2M")
    deployment.pair.await_sync()
    queue = Queue(deployment.pair)
    deployment.await_equal()
    deployment.far.kill()
    with Flow(deployment.pair, size=2000, window=WINDOW) as flow:
        deployment.until(lambda: flow.acknowledged > 5000, "messages")
    deployment.until(lambda: deployment.pair.primary.ask("store info")["first_lsn"] > 100,
                     "the log to be trimmed")
    deployment.far.launch()
    deployment.await_equal()
    assert deployment.far.says("a full sync from")
    (follower,) = deployment.pair.primary.status()["followers"]
    assert follower["full_syncs"] == 1
    assert deployment.pair.in_sync(), "the pair was disturbed"
    deployment.lose_site()
    deployment.until(lambda: not deployment.far.status()["peer"]["connected"],
                     "the end of the link")
    assert deployment.far.ctl("promote").returncode == 0, deployment.far.text()
    queue.expect_all(deployment.far, flow)


def test_it_never_leads_beside_the_pair_unless_forced_and_both_say_so(sites, tmp_path):
    bridges = tmp_path / "bridges.conf"
    bridges.write_text("[west]\naddress = mqtt://127.0.0.1:1\ntopic = west/# out 1\n")
    deployment = sites(f"--bridge.file={bridges}")
    deployment.await_equal()
    assert "'promote --force'" in refusal(deployment.far, "promote")
    assert "Bridges are paused here" in ctl_of(deployment.far).record("promote", "--force")["next"]
    assert deployment.pair.primary.leads(), "a drill ends the pair's service"
    deployment.until(lambda: (deployment.far.ask("bridge list") or {}).get("state") == "paused",
                     "a paused bridge")
    assert rows(deployment.pair.primary, "bridge", "list")[0]["state"] != "paused"
    deployment.until(lambda: "other_primary" in deployment.far.status()["other_site"],
                     "the follower to know")
    deployment.until(lambda: (deployment.report() or {}).get("promoted_in_term"),
                     "the pair to know")
    deployment.until(lambda: any(row.get("kind") == "two_primary_sites"
                                 for row in deployment.pair.primary.ask_rows("problems")),
                     "a problem")


def test_the_old_site_follows_the_new_one_and_keeps_what_it_had_more(sites):
    deployment = sites()
    deployment.await_equal()
    deployment.far.kill()  # A paused one could still read the next message from its socket.
    with deployment.pair.connected() as client:
        client.publish("only/here", b"1", qos=1, retain=True)
    old = deployment.pair.primary
    deployment.lose_site()
    deployment.far.launch()
    assert deployment.far.ctl("promote", "--force").returncode == 0, deployment.far.text()
    with deployment.far.connected() as client:
        client.publish("only/there", b"2", qos=1, retain=True)

    back = deployment.follower(old.name, "far")
    try:
        back.stop()
        shutil.rmtree(back.directory / "data")
        shutil.copytree(old.directory / "data", back.directory / "data")
        back.launch()
        deployment.until(lambda: back.status()["peer"]["in_sync"], "the old node to follow")
        assert not back.leads()
        assert back.says("follower.of and replication.secret_file are set")
        tails = rows(back, "diverged", "list")
        assert any("only/here" in json.dumps(rows(back, "diverged", "show", tail["name"]))
                   for tail in tails), tails
    finally:
        back.remove()
