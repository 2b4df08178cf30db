"""Common problems of MQTT operators, reproduced on a real broker. Each row of symptoms.expect() is
one of the 43 symptoms, with the command whose answer names the cause, and mostly the remedy:
`problems`, if the operator need not know what to ask. Other files play some, too; test_symptoms.py
counts them all."""

import contextlib
import os
import socket
import ssl
import subprocess
import threading
import time

import pytest

from support import profile, wire
from support.certificates import PAST, Authority
from support.client import TIMEOUT_S, Client, unique
from support.ctl import ctl_of
from support.daemon import CHECK_CONFIG
from support.logins import scram_line, written
from support.monitoring import ANY_PORT, metrics, value
from support.pair import SHORT_TIMEOUTS
from support.paths import CTL, DAEMON
from support.ports import free_port
from support.symptoms import PROBLEMS, await_output
from support.tls_client import TlsClient, TlsListener, context
from support.wait import wait_until

KEEP = {"session_expiry": 1000}
RULES = profile.RULES + "topic deny secret/#\nuser line4\ntopic read hall/#\n"


def connection_from(host, port):
    return socket.create_connection(("127.0.0.1", port), TIMEOUT_S, (f"127.0.0.{host}", 0))


class Plant:
    """A broker with a port of each kind, and devices that come from addresses of their own."""

    def __init__(self, daemon, directory):
        self.listener = TlsListener(directory)
        self.strict = TlsListener(directory / "strict").asks_clients()
        self.websocket, self.small, self.slow = free_port(), free_port(), free_port()
        users = written(directory / "passwords", profile.PASSWORDS + scram_line("line4", "right"))
        rules = written(directory / "rules", RULES)
        self.broker = daemon(
            self.listener.option(), self.strict.option(),
            f"--listener=ws://127.0.0.1:{self.websocket}",
            f"--listener=mqtt://127.0.0.1:{self.small}?"
            "connections_per_address=2&max_connections=3",
            f"--listener=mqtt://127.0.0.1:{self.slow}?message_rate=5",
            f"--auth.password_file={users}", f"--auth.acl_file={rules}", "--auth.anonymous=false",
            ANY_PORT, "--limits.max_queued_messages=20", "--queue_full=block topic hall/#")
        self.ctl = ctl_of(self.broker)

    def device(self, client_id, host=2, port=None, version=wire.V5, **options):
        client = Client(port or self.broker.port, version, source=f"127.0.0.{host}")
        client.connect(client_id, **options)
        return client

    def raw(self, port, data, host):
        """Sends bytes and waits until the broker closes."""
        with contextlib.suppress(ConnectionError), \
                connection_from(host, port) as plain:
            plain.sendall(data)
            while plain.recv(4096):
                pass

    def says(self, command, *texts):
        await_output(self.broker, command, *texts)

    def problems(self, kind, **arguments):
        """Returns the rows of this kind that are not over."""
        return [row for row in self.broker.ask_rows("problems", **arguments)
                if row.get("kind") == kind and not row["resolved"]]

    def await_problem(self, kind, **timeout):
        wait_until(lambda: self.problems(kind), f"the problem {kind}", self.broker.text, **timeout)

    def await_away(self, client_id):
        wait_until(lambda: "address" not in
                   (self.broker.ask("clients show", client=client_id) or {}),
                   f"{client_id} to be gone")


@pytest.fixture
def plant(daemon, tmp_path):
    return Plant(daemon, tmp_path)


def test_connections_that_are_refused(plant, symptoms):
    hello = wire.connect("c")
    plant.raw(plant.broker.port, b"\x16\x03\x01\x00\xa5\x01\x00\x00\xa1\x03\x03" + bytes(160), 11)
    plant.raw(plant.listener.port, hello, 12)
    plant.raw(plant.websocket, hello, 13)
    plant.raw(plant.broker.port, b"GET /mqtt HTTP/1.1\r\nHost: a\r\n\r\n", 14)
    for client_id, user, password in (("old-pw", "line4", "wrong"), ("typo", "line5", "right")):
        with Client(plant.broker.port, source="127.0.0.15") as client:
            client.connect(client_id, user=user, password=password, reason=0x86)
    full = [plant.device(f"small-{n}", 16, plant.small) for n in range(2)]
    with Client(plant.small, source="127.0.0.16") as client:
        client.connect("one-more", reason=0x97)
    full.append(plant.device("small-3", 19, plant.small))
    with Client(plant.small, source="127.0.0.26") as client:
        client.connect("too-many", reason=0x97)
    for client in full:
        client.drop()
    strange = Authority(plant.broker.directory / "strange")
    for host, of in ((17, context(strange)), (18, context(plant.listener.authority))):
        with pytest.raises((ssl.SSLError, ConnectionError)), \
                connection_from(host, plant.listener.port) as plain:
            of.wrap_socket(plain, server_hostname="localhost" if host == 17 else "broker.plant")
    expired = plant.strict.authority.issue("press-7", dates=PAST)
    with contextlib.suppress(ssl.SSLError, ConnectionError, AssertionError), \
            TlsClient(plant.strict.port, context(plant.strict.authority, expired)) as client:
        client.connect("press-7")
    symptoms.expect(plant.broker, [
        (1, "connection refused: closed port", "status",
         f"listens for: mqtt on port {plant.broker.port}, mqtts on port {plant.listener.port}"),
        (3, "TLS client on the plain port", PROBLEMS,
         f"127.0.0.11 Speaks TLS on port {plant.broker.port} ... Turn off TLS on the device, or "
         "set it to"),
        (4, "plain client on the TLS port", PROBLEMS,
         f"127.0.0.12 Connects without TLS on port {plant.listener.port} ... Turn on TLS"),
        (4, "MQTT on the WebSocket port", PROBLEMS,
         f"127.0.0.13 Speaks plain MQTT on port {plant.websocket}"),
        (4, "WebSocket on the MQTT port", PROBLEMS,
         f"127.0.0.14 Speaks HTTP or WebSocket ... port {plant.websocket}"),
        (5, "wrong password", PROBLEMS,
         "old-pw Cannot log in: the password of user 'line4' is wrong ... passwd set"),
        (5, "unknown user", PROBLEMS, "typo Cannot log in: the user 'line5' does not exist"),
        (7, "too many connections", PROBLEMS,
         "too-many Was refused: limits.max_connections is reached"),
        (8, "too many connections of one address", PROBLEMS,
         "one-more Was refused: limits.connections_per_address is reached"),
        (10, "client trusts another authority", PROBLEMS,
         "127.0.0.17 Does not accept the certificate ... does not know the CA"),
        (11, "the certificate does not have the name that clients use", PROBLEMS,
         "127.0.0.18 Does not accept the certificate ... a host name that the certificate does "
         "not have"),
        (12, "certificate of the client has expired", PROBLEMS,
         "Its certificate was refused ... certificate has expired (/CN=press-7)"),
        (13, "two devices fail at TLS", PROBLEMS, "127.0.0.17 Does not accept",
         "127.0.0.18 Does not accept"),
    ])
    plant.says("explain one-more", "limits.connections_per_address is reached")
    plant.broker.await_text("problem: 127.0.0.11: Speaks TLS on port")
    assert value(metrics(plant.broker), "tandemq_problems", kind="login_failed") == 2


def test_a_neighbour_behind_the_same_router(plant, symptoms):
    number = 0
    with contextlib.ExitStack() as stack:
        def is_paused():
            nonlocal number
            number += 1
            client = stack.enter_context(Client(plant.broker.port, source="127.0.0.20"))
            client.send(wire.connect("bad-scale", user="line4", password=f"wrong {number}"))
            return plant.problems("login_throttled")
        wait_until(is_paused, "logins to be paused", plant.broker.text)
    symptoms.expect(plant.broker, [
        (6, "right password refused, because a neighbour has a wrong one", PROBLEMS,
         "127.0.0.20 Logins from this address are refused ... because 'bad-scale' sends wrong "
         "passwords")])


def test_clients_that_drop(plant, symptoms):
    with plant.device("quiet", 21, keep_alive=1) as quiet:
        fighting = [plant.device("press-7", 22 + n % 2) for n in range(4)]  # Two devices.
        for n in range(1, 13):
            plant.device("flaps", 24).drop()
            plant.await_away("flaps")
            if n >= 10:
                wait_until(lambda n=n: any(row.get("count") == n for row in
                                           plant.broker.ask_rows("problems", subject="flaps")),
                           f"{n} reconnects to be counted")
        with plant.device("rude") as rude:
            rude.send(wire.connect("rude"))
            rude.expect_refusal(0x82)
        with plant.device("filter") as client:
            client.send(wire.subscribe([("hall/#/x", 0)], 1))
            client.expect_refusal(0x81)
        with plant.device("topic") as client:
            client.send(wire.publish("hall/+", b"", 1, 1))
            client.expect_refusal(0x81)
        quiet.expect_closed()
        for client in fighting:
            client.drop()
    symptoms.expect(plant.broker, [
        (14, "drops: device is silent for longer than its Keep Alive", PROBLEMS,
         "quiet Was disconnected: it must send something every 1 s (Keep Alive) and was silent "
         "for"),
        (15, "drops: two devices have one client id", PROBLEMS,
         "press-7 Two devices use this client id: 127.0.0.2 ... Give one of them a different "
         "client id."),
        (17, "drops: rule of MQTT broken", PROBLEMS, "rude Violates the MQTT protocol"),
        (18, "drops: malformed filter", PROBLEMS, "filter Violates ... 'hall/#/x' is not valid"),
        (18, "drops: message to a topic with + or #", PROBLEMS,
         "topic Violates ... the topic 'hall/+' of a PUBLISH has a wildcard"),
        (20, "what happened to a device before", "explain flaps", "closed by the client"),
        (40, "device died and no other client noticed: it has no will", PROBLEMS,
         "quiet Was disconnected ... it has no will, so no other client was notified"),
    ])
    plant.says("explain quiet", "and its Keep Alive is 1 s")
    plant.says("doctor", "flaps: Reconnects repeatedly")


def test_messages_that_do_not_arrive(plant, symptoms):
    with plant.device("hmi-1") as hmi, plant.device("plc") as plc:
        hmi.subscribe("Hall/+/temp")
        plc.publish("hall/3/temp", b"21")
        plc.publish("late/t", b"1", 1)
        with plant.device("forgets") as client:
            client.subscribe("x")
            client.disconnect()
        with plant.device("display", props={"max_packet_size": 100}) as client:
            client.subscribe(("recipes/#", 1))
            plc.publish("recipes/1", bytes(200), 1)
        members = [plant.device(f"member-{n}") for n in range(2)]
        for member in members:
            member.subscribe("$share/g/shared")
        plc.publish("shared", b"", 1)
        plc.publish("again", b"", 1, 7)
        plc.publish("again", b"", 1, 7, dup=True)
        with plant.device("sleeper", props=KEEP) as sleeper:
            sleeper.subscribe(("x/#", 1), ("x/1", 1))
            plc.publish("x/1", b"on", 1, retain=True)
            sleeper.expect(wire.PUBLISH)
        plant.says("explain sleeper", "offline since")
        plc.publish("x/1", b"off", retain=True)
        plant.says("retained get x/1", "off")
        sleeper = plant.device("sleeper", clean=False, props=KEEP)
        hmi.subscribe("late/t", "secret/#")
        symptoms.expect(plant.broker, [
            (21, "not received: topic differs by a capital", PROBLEMS,
             "hmi-1 Does not get 'hall/3/temp': its subscription 'Hall/+/temp' differs in upper "
             "case."),
            (22, "not received: nobody has subscribed", "explain --topic=hall/3/temp",
             "No client gets it."),
            (23, "not received: subscribed later, and it was not retained",
             "explain hmi-1 --topic=late/t", "before the client subscribed at"),
            (24, "not received: the session ended with the connection", "explain forgets",
             "it asks for a new one each time"),
            (25, "not received: no right to read", PROBLEMS,
             "hmi-1 Is not allowed to subscribe to 'secret/#' ... acl test"),
            (26, "not received: larger than the receiver takes", PROBLEMS,
             "display Does not get messages on 'recipes/1', because they are larger than it "
             "accepts"),
            (26, "not received: QoS 0 while away", "explain sleeper",
             "of QoS 0 came while it was not connected"),
            (28, "not received: another member of the shared subscription took it",
             "explain --topic=shared", "PUBLISH out ... client 'member-"),
            (30, "twice: the publisher sent it again", "explain plc --topic=again",
             "again, with DUP"),
            (31, "twice: the broker sent it again after a reconnect", "explain sleeper",
             "again, with DUP"),
            (32, "twice: overlapping subscriptions", "explain sleeper --topic=x/1",
             "'x/#' (QoS 1) matches", "'x/1' (QoS 1) matches"),
            (42, "old value after a reconnect", "retained list x/1", "x/1 ... plc"),
        ])
        plant.says("explain hmi-1 --topic=hall/3/temp",
                   "The closest one: 'Hall/+/temp' differs in upper case.")
        plant.says("explain --topic=hall/3/temp", "Published last at", ", by 'plc'.")
        plant.says("clients list --without-will", "plc")
        for client in (*members, sleeper):
            client.drop()


def test_one_client_that_costs_all_others(plant, symptoms):
    with plant.device("old-laptop", props=KEEP) as laptop:
        laptop.subscribe(("hall/#", 1))
        laptop.disconnect()
    with plant.device("plc-b") as plc:
        plc.send(b"".join(wire.publish("hall/1", b"", 1, n) for n in range(1, 23)))
        symptoms.expect(plant.broker, [
            (27, "not received by anybody: one forgotten client has a full queue", PROBLEMS,
             "old-laptop Its queue is full: away for ... sessions delete old-laptop"),
            (37, "one publisher hangs", PROBLEMS,
             "old-laptop Its queue is full ... plc-b cannot publish"),
        ])
        plant.says("explain plc-b", "because the queue of 'old-laptop' is full")
    assert plant.ctl.run("sessions", "delete", "old-laptop", "--force").returncode == 0
    with plant.device("fast", port=plant.slow) as fast:
        fast.send(b"".join(wire.publish("t", b"", 2, n) for n in range(1, 400)))
        symptoms.expect(plant.broker, [
            (36, "one publisher is slow: its rate limit", PROBLEMS,
             "fast Publishes too fast and is held back by limits.message_rate"),
            (41, "everything is sent with QoS 2", "clients top", "QOS 2/S", "fast")])
        plant.says("explain fast", "held back by limits.message_rate")


def test_a_program_that_publishes_what_it_receives(plant, symptoms):
    in_loop = 200  # Messages. With one, the rate would depend on how often the thread runs.
    over = threading.Event()

    def repeat():
        while not over.wait(0.05):
            for _ in range(in_loop):
                gateway.publish("line/echo", gateway.take().payload)

    def is_busiest():
        top = plant.broker.ask("clients top") or {}
        return top.get("client") == "gw-1" and top["share_percent"] > 50

    with plant.device("gw-1") as gateway:
        gateway.subscribe("line/#")
        gateway.send(wire.publish("line/echo", b"on") * in_loop)
        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            symptoms.expect(plant.broker, [
                (33, "thousands of times: a program publishes what it receives", PROBLEMS,
                 "gw-1 Republishes ... 'line/echo' to the same topic: a loop"),
                (34, "processor at 100 %", "clients top", "SHARE %", "gw-1")])
            wait_until(is_busiest, "gw-1 to cause most of the load")
        finally:
            over.set()
            thread.join()


def test_clients_that_hang_or_read_slowly(plant, symptoms):
    """This takes a minute, as the broker does not call a client hung before."""
    with plant.device("hangs", props={"receive_max": 1}) as hangs, plant.device("plc") as plc, \
            plant.device("slow") as slow, contextlib.ExitStack() as old:
        hangs.subscribe(("state", 1))
        for number in range(2):
            plc.publish("state", b"%d" % number, 1)
        slow.subscribe("flood")

        def flood():
            plc.send(wire.publish("flood", bytes(10_000)) * 100)
            return plant.problems("slow_reader")

        wait_until(flood, "the slow reader to lose messages")
        old.enter_context(plant.device("forklift", 25))
        for _ in range(2):
            time.sleep(11)  # A connection that is replaced sooner counts as that of another device.
            old.enter_context(plant.device("forklift", 25))
        plant.await_problem("unacknowledged", timeout_s=120)
        symptoms.expect(plant.broker, [
            (16, "drops: router forgot the connection, device comes again", PROBLEMS,
             "forklift Reconnects from 127.0.0.25 while its old connection is still open"),
            (29, "not received: the client confirms nothing", PROBLEMS,
             "hangs Is connected, but has not acknowledged a message for 1 minute ... Restart the "
             "client application."),
            (38, "slow reader loses messages", PROBLEMS,
             "slow Reads too slowly and has lost QoS 0 messages")])


def test_what_is_about_to_run_out(daemon, tmp_path, symptoms):
    listener = TlsListener(tmp_path)
    old = listener.authority.issue("old", dates=PAST)
    listener.parameters.update(cert=old.cert, key=old.key)
    broker = daemon(listener.option(), "--limits.max_connections=10", ANY_PORT)
    with contextlib.ExitStack() as stack:
        for _ in range(9):
            stack.enter_context(broker.connected())
        symptoms.expect(broker, [
            (9, "certificate of the broker has expired", PROBLEMS,
             f"{listener.port} The certificate of this listener has expired ... config reload"),
            (43, "alarm before the connections run out", PROBLEMS,
             "a 9 of 10 possible clients are connected ... limits.max_connections")])
        assert value(metrics(broker), "tandemq_connections_max") == 10


def test_problems_and_visits_survive_a_failover(pair, symptoms):
    both = pair(*SHORT_TIMEOUTS)
    both.await_sync()
    with both.connected(client_id="shouts") as client:
        client.send(wire.connect("shouts"))
        client.expect_refusal(0x82)
    standby = both.standby
    both.until(lambda: "Violates the MQTT" in str(standby.ask_rows("problems", subject="shouts")),
               "the standby to know the problem")
    both.until(lambda: any(row.get("kind") == "connected"
                           for row in standby.ask_rows("events", client="shouts") or ()),
               "the standby to know the connection")
    both.switch_over(both.primary)
    assert "Violates the MQTT" in standby.ctl("problems", "shouts").stdout
    assert "session opened" in standby.ctl("explain", "shouts").stdout
    both.await_sync()
    symptoms.expect(both.standby, [
        (2, "connection refused: this is the standby", PROBLEMS,
         "This node is the standby and takes no clients: they connect to node 'b'.")])
    both.kill()
    symptoms.expect(both.standby, [
        (2, "connection refused: no node is the primary", PROBLEMS,
         "a Serves no clients. ... 'tandemqctl promote")])


def test_a_health_check_leaves_no_line_in_the_log(plant):
    first = unique("first")
    plant.device(first).drop()
    plant.broker.await_text(f"'{first}'")
    before = plant.broker.text()
    for port in (plant.broker.port, plant.listener.port):
        for _ in range(5):
            connection_from(1, port).close()
    last = unique("last")
    with plant.device(last):
        plant.broker.await_text(last)
    new = [line for line in plant.broker.text()[len(before):].splitlines()
           if first not in line and last not in line]
    assert not new, new
    assert plant.ctl.text("problems") == "No problems.\n"


def fill_queue(plant, client_id):
    """Leaves a session with a full queue that blocks hall/#."""
    with plant.device(client_id, props=KEEP) as away:
        away.subscribe(("hall/#", 1))
        away.disconnect()
    with plant.device("plc") as plc:
        for number in range(20):
            plc.publish("hall/1", b"", 1, number + 1)
    wait_until(lambda: any(client_id.startswith(row["subject"])
                           for row in plant.problems("queue_full")), "the full queue to be noticed")


def test_a_remedy_can_be_pasted_into_a_shell_whatever_the_client_id(plant, tmp_path):
    for client_id in ("a b; touch hacked", "it's", "--all", "$(touch hacked)",
                      "x'; touch hacked; '"):
        fill_queue(plant, client_id)
        text = next(row["text"] for row in plant.ctl.rows("problems") if row["subject"] == client_id)
        words = text.split(": tandemqctl ", 1)[1]
        keyboard, terminal = os.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "wb") as screen:
            keys.write(b"y\n")  # The remedy deletes messages, so it asks first.
            subprocess.run(["sh", "-c", f"{CTL} --socket={plant.ctl.socket} {words}"], cwd=tmp_path,
                           stdin=screen, stderr=screen, check=True)
        assert not plant.ctl.rows("clients", "list", "--queues")
        assert not (tmp_path / "hacked").exists()


def test_a_problem_is_over_when_its_remedy_was_followed(plant):
    fill_queue(plant, "laptop")
    plant.ctl.record("sessions", "delete", "laptop", "--force")
    # A problem that is merely not seen any more is over after a minute.
    wait_until(lambda: not plant.problems("queue_full"), "the problem to be over", timeout_s=30)
    text = plant.ctl.text("problems")
    assert "Resolved: Its queue is full" in text and "sessions delete" not in text


def test_a_long_client_id_finds_its_problem(plant):
    long = "x" * 300
    fill_queue(plant, long)
    assert "Its queue is full" in plant.ctl.text("problems", long)
    assert "Its queue is full" in plant.ctl.text("explain", long)


def test_explain_names_the_full_queue_that_blocks_a_topic(plant):
    blocked = "Publishers of 'hall/1' are blocked, because the queue of 'laptop' is full"
    fill_queue(plant, "laptop")
    with plant.device("printer") as printer, plant.device("scada") as scada, \
            plant.device("plc") as plc:
        printer.subscribe(("hall/1", 1))
        scada.subscribe(("hall/+", 1))
        for words in (["printer"], ["printer", "--topic=hall/1"], ["--topic=hall/1"]):
            text = plant.ctl.text("explain", *words)
            assert blocked in text and "retain flag" not in text
        plc.send(wire.publish("hall/1", b"", 1, 1))
        plant.says("explain scada", blocked)
        assert "are blocked" not in plant.ctl.text("explain", "--topic=other")


def test_queues_are_chosen_by_user_address_topic_and_silence(plant):
    def chosen(*words):
        return [row["client"] for row in plant.ctl.rows("clients", "list", "--queues", *words)]
    with plant.device("office", 40, props=KEEP, user="line4", password="right") as office:
        office.subscribe(("hall/1", 1))
        office.disconnect()
    fill_queue(plant, "laptop")
    assert chosen("--user=line4") == chosen("--address=127.0.0.40") == ["office"]
    assert chosen("--topic=hall/2") == chosen("--address=127.0.0.0/29") == ["laptop"]
    assert chosen("--idle=1h") == [] and len(chosen("--idle=0s")) == 2


def test_lists_are_sorted_by_their_headings(plant):
    with plant.device("quiet"), plant.device("reader") as reader, plant.device("writer") as writer:
        reader.subscribe("t")
        writer.publish("t", b"x", 1)
        reader.take("x")
        for heading, first in (("published", "writer"), ("delivered", "reader")):
            assert plant.ctl.rows("clients", "list", f"--sort={heading}")[0]["client"] == first


def test_doctor_reports_a_full_queue_once(plant):
    fill_queue(plant, "laptop")
    output = plant.ctl.run("doctor").stdout.decode()
    lines = [line for line in output.splitlines() if "laptop" in line]
    assert len(lines) == 1 and "new ones must wait" in lines[0] and "full in" not in lines[0]


@pytest.mark.parametrize("key", ["auth.password_file", "auth.acl_file", "bridge.file"])
@pytest.mark.once
def test_a_file_that_the_daemon_may_not_read_gets_the_advice_of_chown(tmp_path, key):
    path = tmp_path / "closed"
    path.touch(0)
    may_read = os.access(path, os.R_OK)  # With CAP_DAC_OVERRIDE.
    no_rights = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if may_read else []
    done = subprocess.run([*no_rights, DAEMON, *CHECK_CONFIG, f"--{key}={path}"],
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    assert f"chown tandemq {path}" in done.stderr


def test_explain_takes_an_age_and_the_time_that_it_prints(plant):
    with plant.device("press"):
        printed = plant.ctl.text("explain", "press").splitlines()[1][:20]
        for since in ("1h", printed):
            assert "session opened" in plant.ctl.text("explain", "press", f"--since={since}")
        time.sleep(0.05)  # The event must be older than now.
        assert "session opened" not in plant.ctl.text("explain", "press", "--since=0s")


def test_explain_of_an_address_names_its_clients(plant):
    with plant.device("press-7", 41):
        assert "connected from it: 'press-7'" in plant.ctl.text("explain", "127.0.0.41")
        assert "No client is connected from it" in plant.ctl.text("explain", "127.0.0.4")


def test_a_limit_of_no_rows_does_not_deny_that_there_are_some(plant):
    fill_queue(plant, "laptop")
    assert "No problems" not in plant.ctl.text("problems", "--limit=0")
    assert "never connected" not in plant.ctl.text("explain", "plc", "--limit=0")
