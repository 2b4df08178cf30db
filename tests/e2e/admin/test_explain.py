"""tandemqctl explain against a real daemon, and what it still knows after a crash."""

from support import wire
from support.ctl import ctl_of
from support.sessions import settle
from support.wait import wait_until


def explain(ctl, *words):
    """The rows, and the sentences behind them."""
    lines = ctl.rows("explain", *words)
    rows = [line for line in lines if "event" in line]
    return rows, [line["note"] for line in lines if "note" in line]


def events(rows, name):
    return [row for row in rows if row["event"] == name]


def test_what_happened_before_a_crash_is_known_after_it(daemon):
    broker = daemon()
    with broker.connected(client_id="c", props={"session_expiry": 1000}) as client:
        client.subscribe(("t/#", 1))
        with broker.connected() as sender:
            sender.publish("t/1", b"x", 1)
            first = client.expect(wire.PUBLISH, topic="t/1")
            client.send(wire.ack(wire.PUBACK, first.packet_id))
            client.ping()  # The PUBACK is read before the next message comes.
            sender.publish("t/2", b"x", 1)
            second = client.expect(wire.PUBLISH, topic="t/2")
        settle(broker)
        before, _ = explain(ctl_of(broker), "c")
        broker.restart()
    after, sentences = explain(ctl_of(broker), "c")
    for rows in (before, after):
        assert [row["topic"] for row in events(rows, "PUBLISH out")] == ["t/1", "t/2"]
        assert [row["packet_id"] for row in events(rows, "PUBACK in")] == [first.packet_id]
        assert all(row["lsn"] > 0 for row in events(rows, "PUBLISH out"))
    assert events(before, "session opened")[0]["detail"].startswith("from 127.0.0.1")
    assert after[-1]["event"] == "disconnected"
    assert any(f"Packet id {second.packet_id} (QoS 1, topic 't/2') was sent at" in s
               and "waits for PUBACK" in s for s in sentences), sentences


def test_a_person_reads_a_table_and_then_sentences(daemon):
    broker = daemon()
    ctl = ctl_of(broker)
    with broker.connected(client_id="c") as client:
        client.subscribe("a")
        text = ctl.text("explain", "c", "--topic=b")
    lines = text.splitlines()
    assert lines[0].split()[:2] == ["TIME", "RECORD"]
    assert any("SUBSCRIBE" in line for line in lines)
    assert "Its only subscription does not match 'b', so it does not get this topic." in lines
    assert lines[-1].startswith("Searched: the events since")


def test_limits_and_times_bound_the_rows(daemon):
    broker = daemon()
    ctl = ctl_of(broker)
    with broker.connected(client_id="c") as client:
        client.subscribe("t")
        for n in range(50):
            client.publish("t", str(n))
        for n in range(50):
            client.expect(wire.PUBLISH, topic="t")
        rows, _ = explain(ctl, "c", "--limit=10")
        assert len(rows) == 10
        rows, _ = explain(ctl, "c")
        assert len(events(rows, "PUBLISH in")) == len(events(rows, "PUBLISH out")) == 10
        rows, _ = explain(ctl, "c", "--limit=1000")
        assert len(rows) == 102
        assert explain(ctl, "c", "--since=2100-01-01T00:00:00Z")[0] == []
    assert "not a topic name" in ctl.refused("explain", "c", "--topic=+")


def test_a_client_that_was_never_here_gets_a_clear_answer(daemon):
    broker = daemon()
    rows, sentences = explain(ctl_of(broker), "nobody")
    assert rows == []
    assert "it has never connected" in sentences[0]


def test_drops_and_topics_are_found_by_time_after_a_restart(daemon):
    broker = daemon("--limits.max_queued_messages=1")
    ctl = ctl_of(broker)
    with broker.connected(client_id="away", props={"session_expiry": 1000}) as client:
        client.subscribe(("hall/#", 1))
    wait_until(lambda: broker.ask_rows("devices list", state="offline"), "the client to leave")
    with broker.connected(client_id="press") as sender:
        for topic in ("hall/1", "hall/2", "hall/3"):
            sender.publish(topic, b"x", 1)
    broker.stop()
    broker.start()

    (drop,) = ctl.rows("drops", "--client=away", "--topic=+/1")
    assert (drop["reason"], drop["topic"], drop["count"]) == ("queue_full", "hall/1", 1)
    assert "reason" not in ctl.rows("drops", f"--until={drop['at'] - 1}")[0]
    assert "incomplete" in ctl.rows("drops", "--since=1d")[-1]["note"]
    rows, _ = explain(ctl, "--topic=hall/1")
    assert [(row["event"], row["client"]) for row in rows[:2]] == [
        ("PUBLISH in", ""), ("queued", "away")]
    assert [row["client"] for row in events(rows, "dropped")] == ["away"]
    assert events(explain(ctl, "press")[0], "session opened")[0]["detail"].startswith("from 127.")
    for subject in ("away", "press", "--topic=hall/1"):
        rows, notes = explain(ctl, subject, "--until=1h")
        assert rows == [] and any("incomplete" in note for note in notes)
