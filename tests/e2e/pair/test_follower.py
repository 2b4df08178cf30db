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

WINDOW = 16  # Messages of a flow that are under way: a record holds so many at the most.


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
    one = sites()
    queue = Queue(one.pair)
    with one.pair.connected() as client:
        client.publish("state", b"on", qos=1, retain=True)
    with Flow(one.pair, window=WINDOW, rate=500) as flow:
        one.until(lambda: flow.acknowledged > 200, "messages")
        one.await_follower()

        # The pair fails over; the follower goes on with the new primary.
        one.pair.await_sync()
        one.pair.kill()
        one.pair.launch()
        before = flow.acknowledged
        one.until(lambda: flow.acknowledged > before + 200 and one.follows(),
                  "the follower to go on with the new primary")

        # The site is lost, with what the last report named and what was acknowledged since.
        acknowledged = flow.acknowledged
        report = one.fresh_report()
        one.lose_site()
        flow.one = one.far
        at_loss = flow.acknowledged
        assert not one.far.leads()
        one.until(lambda: not one.far.status()["peer"]["connected"], "the end of the link")
        promoted = one.far.ctl("promote")
        assert promoted.returncode == 0, promoted.stderr + one.far.text()
        answer = json.loads(promoted.stdout)
        assert answer["role"] == "primary" and "systemctl disable tandemq" in answer["next"]
        one.until(lambda: flow.acknowledged > at_loss + 200, "clients to go on")
    kept = numbers_for(queue, one.far, flow.acknowledged)
    lost = set(range(1, flow.acknowledged + 1)) - kept
    reported = report["lag_records"] * WINDOW + at_loss + WINDOW - acknowledged
    assert len(lost) <= reported, f"lost {sorted(lost)}, reported {report}"
    assert not lost or min(lost) > acknowledged - report["lag_records"] * WINDOW
    with one.far.connected() as client:
        client.subscribe("state")
        client.take(b"on", topic="state")

    # It leads again after a restart, although it has never been in a pair.
    one.far.kill()
    one.far.launch()
    one.until(one.far.leads, "the promoted follower to lead again")


def test_no_commit_waits_for_a_follower_that_stands_still(sites):
    one = sites()
    queue = Queue(one.pair)
    one.await_equal()
    one.far.pause()
    try:
        with one.pair.connected() as client:
            client.publish(queue.topic, b"first", qos=1)
        assert one.fresh_report()["connected"], "a commit has waited until the link ended"
        with Flow(one.pair, queue.topic, window=WINDOW) as flow:
            one.until(lambda: flow.acknowledged > 2000, "messages")
        one.until(lambda: one.report()["lag_records"] > 50, "the report of the lag")
        assert one.report()["lag_ms"] > 0 and one.report()["lag_bytes"] > 0
    finally:
        one.far.go_on()
    one.await_equal()
    assert one.far.status()["lsn"] == one.pair.primary.status()["lsn"]


def test_there_is_no_switchover_between_sites(sites):
    one = sites()
    one.await_equal()
    assert "no switchover between sites" in refusal(one.far, "switchover")


def console_login(signer, node):
    """Returns the HTTP status with which `node` answers a console code of `signer`."""
    code = ctl_of(signer).record("console")["url"].split("/#")[1]
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", http_port(node))) as line:
        line.request("POST", "/v1/login", json.dumps({"code": code}))
        return line.getresponse().status


def test_a_follower_cannot_sign_console_logins_for_the_pair(sites):
    one = sites("--admin.http=127.0.0.1:0")
    one.pair.await_sync()  # The primary refuses the codes of a standby that is not connected.
    one.await_equal()
    assert console_login(one.far, one.pair.primary) == 401
    assert console_login(one.pair.standby, one.pair.primary) == 200
    assert console_login(one.far, one.far) == 200


def test_a_follower_that_was_away_too_long_gets_everything_anew(sites):
    one = sites("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=2M")
    one.pair.await_sync()
    queue = Queue(one.pair)
    one.await_equal()
    one.far.kill()
    with Flow(one.pair, size=2000, window=WINDOW) as flow:
        one.until(lambda: flow.acknowledged > 5000, "messages")
    one.until(lambda: one.pair.primary.ask("store info")["first_lsn"] > 100,
              "the log to be trimmed")
    one.far.launch()
    one.await_equal()
    assert one.far.says("a full sync from")
    (follower,) = one.pair.primary.status()["followers"]
    assert follower["full_syncs"] == 1
    assert one.pair.in_sync(), "the pair was disturbed"
    one.lose_site()
    one.until(lambda: not one.far.status()["peer"]["connected"], "the end of the link")
    assert one.far.ctl("promote").returncode == 0, one.far.text()
    queue.expect_all(one.far, flow)


def test_it_never_leads_beside_the_pair_unless_forced_and_both_say_so(sites, tmp_path):
    bridges = tmp_path / "bridges.conf"
    bridges.write_text("[west]\naddress = mqtt://127.0.0.1:1\ntopic = west/# out 1\n")
    one = sites(f"--bridge.file={bridges}")
    one.await_equal()
    assert "'promote --force'" in refusal(one.far, "promote")
    assert "Bridges are paused here" in ctl_of(one.far).record("promote", "--force")["next"]
    assert one.pair.primary.leads(), "a drill ends the pair's service"
    one.until(lambda: (one.far.ask("bridge list") or {}).get("state") == "paused",
              "a paused bridge")
    assert rows(one.pair.primary, "bridge", "list")[0]["state"] != "paused"
    one.until(lambda: "other_primary" in one.far.status()["other_site"], "the follower to know")
    one.until(lambda: (one.report() or {}).get("promoted_in_term"), "the pair to know")
    one.until(lambda: any(row.get("kind") == "two_primary_sites"
                          for row in one.pair.primary.ask_rows("problems")), "a problem")


def test_the_old_site_follows_the_new_one_and_keeps_what_it_had_more(sites):
    one = sites()
    one.await_equal()
    one.far.kill()  # A paused one could still read the next message from its socket.
    with one.pair.connected() as client:
        client.publish("only/here", b"1", qos=1, retain=True)
    old = one.pair.primary
    one.lose_site()
    one.far.launch()
    assert one.far.ctl("promote", "--force").returncode == 0, one.far.text()
    with one.far.connected() as client:
        client.publish("only/there", b"2", qos=1, retain=True)

    back = one.follower(old.name, "far")
    try:
        back.stop()
        shutil.rmtree(back.directory / "data")
        shutil.copytree(old.directory / "data", back.directory / "data")
        back.launch()
        one.until(lambda: back.status()["peer"]["in_sync"], "the old node to follow")
        assert not back.leads()
        assert back.says("follower.of and replication.secret_file are set")
        tails = rows(back, "diverged", "list")
        assert any("only/here" in json.dumps(rows(back, "diverged", "show", tail["name"]))
                   for tail in tails), tails
    finally:
        back.remove()
