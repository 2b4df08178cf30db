"""Alerts without Prometheus: a real mail server, a webhook and a heartbeat URL."""

import contextlib
import json
import socket

import pytest

from support.alert_servers import MAIL_PASSWORD, MAIL_USER, UNKNOWN_RECIPIENT, MailServer, Webhook
from support.certificates import Authority
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.monitoring import metrics, value
from support.ports import free_port
from support.verdicts import problems
from support.wait import wait_until

ADDRESSES = ("--alert.from=mq@example.com", "--alert.to=anna@example.com")
EACH_PROBLEM_AT_ONCE = ("--alert.delay_s=0", "--alert.min_clients=1")


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    authority = Authority(tmp_path_factory.mktemp("alerts") / "ca")
    authority.of_mail = authority.issue("mail")
    return authority


@pytest.fixture
def mail(authority):
    with contextlib.closing(MailServer(authority.of_mail)) as server:
        yield server


@pytest.fixture
def hook():
    with contextlib.closing(Webhook()) as server:
        yield server


def set_up_mail(node, mail, *options, password=MAIL_PASSWORD):
    return ctl_of(node).text(
        "config", "set", "--alerts", f"--smtp={mail.url}", "--smtp-tls=required",
        f"--smtp-user={MAIL_USER}",
        "--from=mq@example.com", *(options or ["--to=anna@example.com"]), input=password.encode())


def channels(node):
    return {row["name"]: row for row in node.ask_rows("alert list") or ()
            if row.get("type") == "channel"}


def failure_of_test(node):
    """Returns the reason why the test of the only channel fails."""
    done = ctl_of(node).run("--json", "alert", "test")
    assert done.returncode == 1
    return json.loads(done.stdout.splitlines()[0])["reason"]


def cause_a_problem(node):
    with socket.create_connection(("127.0.0.1", node.port)) as stranger:
        stranger.sendall(b"GET / HTTP/1.1\r\nHost: mq\r\n\r\n")
        wait_until(lambda: any(row.get("kind") == "http_on_mqtt_port"
                               for row in node.ask_rows("problems") or ()), "a problem", node.text)


def test_a_failover_gives_one_alert_and_the_whole_pair_one_more(pair, authority, mail, hook):
    nodes = pair(f"--alert.ca={authority.pem}", policy="heartbeat")
    nodes.await_sync()
    a, b = nodes.nodes
    set_up_mail(b, mail, "--to=anna@example.com", f"--webhook={hook.url}",
                f"--heartbeat-url={hook.url}")
    nodes.until(lambda: hook.heartbeats and len(channels(b)) == 3, "the channels on both nodes")
    assert [row["result"] for row in ctl_of(b).rows("alert", "test")] == ["ok"] * 3

    # A new primary decides on an alert when it sends its first heartbeat.
    nodes.switch_over(a)
    nodes.until(lambda: channels(b).get("heartbeat", {}).get("delivered", 0) > 1, "b's heartbeat")
    nodes.await_sync()

    b.kill()
    nodes.await_takeover()
    nodes.until(lambda: len(hook.posts) > 1 and len(mail.mails) > 1, "the alert of the failover")
    b.launch()
    nodes.until(lambda: len(hook.posts) > 2 and len(mail.mails) > 2, "the alert of the whole pair")
    assert [row["event"] for row in ctl_of(a).rows("alert", "list") if row["type"] == "alert"] == [
        "whole", "failover"]
    b.stop()
    a.stop()

    assert hook.events() == ["test", "failover", "whole"]
    assert [post["node"] for post in hook.posts] == ["b", "a", "a"]
    assert "Node a is now the primary: the primary does not respond" in hook.posts[1]["text"]
    assert mail.subjects() == ["[tandemq] Test alert from node b",
                               "[tandemq] Failover: node a has taken over",
                               "[tandemq] The pair is whole again"]
    assert "Node a is now the primary" in mail.mails[1].get_content()


def test_servers_that_hang_delay_no_client_and_no_shutdown(daemon):
    with contextlib.ExitStack() as held:
        silent = held.enter_context(socket.create_server(("127.0.0.1", free_port())))
        silent.settimeout(TIMEOUT_S)
        address = "127.0.0.1:%d" % silent.getsockname()[1]
        broker = daemon(f"--alert.webhook=http://{address}/", f"--alert.smtp=smtp://{address}",
                        f"--alert.heartbeat_url=http://{address}/", *ADDRESSES,
                        *EACH_PROBLEM_AT_ONCE)
        cause_a_problem(broker)
        for _ in range(3):  # No channel waits for another one.
            held.enter_context(silent.accept()[0])
        with broker.connected() as client:
            for _ in range(20):
                client.publish("hall/1", b"21.5", qos=1)
        assert [(row["queued"], row["failures"])
                for row in channels(broker).values()] == [(1, 0)] * 3
        broker.stop()
        assert "stopping with 1 message that the mail server has not confirmed" in broker.text()
        assert " fails: " not in broker.text()
    broker.start()  # The fixture stops it.


def test_a_failing_channel_is_a_problem_and_loses_no_alert_and_no_secret(daemon, hook, tmp_path):
    audit = tmp_path / "audit.log"
    broker = daemon("--admin.http=127.0.0.1:0", f"--audit.destination={audit}",
                    *EACH_PROBLEM_AT_ONCE)
    ctl = ctl_of(broker)

    def failures():
        return [row["finding"] for row in broker.ask_rows("problems") or ()
                if row.get("kind") == "alert_failed" and not row["resolved"]]

    hook.status = 500
    said = ctl.text("config", "set", "alert.webhook", hook.url)
    said += ctl.text("config", "set", "alert.smtp_password", MAIL_PASSWORD)
    cause_a_problem(broker)
    assert "HTTP status 500" in wait_until(failures, "the problem of the webhook", broker.text)[0]
    assert value(metrics(broker), "tandemq_alert_channel_failing", channel="webhook") == 1
    hook.status = 200
    ctl.text("alert", "test")  # A success ends the pause.
    wait_until(lambda: "problem" in hook.events() and not failures(), "the queued alert",
               broker.text)

    ctl.text("config", "export", tmp_path / "git")
    assert "unchanged" in ctl.text("config", "apply", tmp_path / "git")
    for words in (("config", "show"), ("config", "history"), ("config", "diff"), ("problems",),
                  ("config", "reload"), ("config", "rollback", "1", "--dry-run"),
                  ("alert", "list")):
        said += ctl.text("--json", *words)
    wait_until(lambda: "alert test" in audit.read_text(), "the audit trail", broker.text)
    said += (tmp_path / "git/settings.conf").read_text() + audit.read_text() + broker.text()
    assert "alert.webhook" in said and "s3cret" not in said


def test_mail_needs_starttls_a_trusted_certificate_and_the_password(daemon, authority, mail):
    stranger, broker = daemon(), daemon(f"--alert.ca={authority.pem}")
    set_up_mail(stranger, mail)
    assert "certificate" in failure_of_test(stranger)
    with contextlib.closing(MailServer(None)) as plain:
        set_up_mail(broker, plain)
        assert "STARTTLS" in failure_of_test(broker)
    set_up_mail(broker, mail, password="wrong")
    assert "535" in failure_of_test(broker)
    assert mail.mails == []

    set_up_mail(broker, mail, f"--to={UNKNOWN_RECIPIENT},anna@example.com")
    assert "one of the recipients: 550" in failure_of_test(broker)
    assert mail.subjects() == ["[tandemq] Test alert from node a"]


@pytest.mark.once
def test_a_node_that_starts_alone_and_waits_sends_the_command_and_its_risk(pair, hook):
    nodes = pair(policy="heartbeat")
    nodes.await_sync()
    a, b = nodes.nodes
    ctl_of(a).text("config", "set", "--alerts", f"--webhook={hook.url}")
    nodes.until(lambda: channels(b), "the channel on the standby")
    b.stop()
    a.kill()
    b.launch()
    advice = "'tandemqctl promote --force' makes this node the primary without them"
    nodes.until(lambda: advice in problems(b).get("no_primary", ""), "the problem")
    nodes.until(lambda: advice in str(hook.posts), "the alert")
