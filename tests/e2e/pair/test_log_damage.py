"""A start distinguishes an interrupted write at the end of the log from damage."""

import random
import resource

import pytest

from support.ctl import TIMEOUT_S, Ctl
from support.wait import wait_until


def log_files(broker):
    return sorted((broker.directory / "data" / "store").glob("records-*"))


def queued(broker):
    return [row["payload"] for row in broker.ask_rows("queue peek", client="away", limit=100)]


@pytest.fixture
def filled(daemon):
    """A running broker with three acknowledged messages for a persistent session."""
    broker = daemon()
    with broker.connected(client_id="away", clean=False, props={"session_expiry": 9999}) as client:
        client.subscribe(("t", 1))
        client.disconnect()
    with broker.connected() as client:
        for n, payload in enumerate(("first", "second", "third"), 1):
            client.publish("t", payload, 1, n)
    return broker


@pytest.mark.parametrize("stop", ["stop", "kill"])
def test_a_flipped_bit_in_the_last_record_is_damage(filled, stop, tmp_path):
    getattr(filled, stop)()
    path = log_files(filled)[-1]
    content = bytearray(path.read_bytes())
    content[len(content.rstrip(b"\0")) - 10] ^= 1
    path.write_bytes(content)
    verify = Ctl(tmp_path / "none.sock").run("store", "verify",
                                             f"--data-dir={filled.directory / 'data'}")
    assert verify.returncode == 1
    filled.launch()
    assert filled.process.wait(TIMEOUT_S) == 1
    assert f"{path.name} is damaged after record" in filled.text()
    assert path.read_bytes() == content
    filled.options = ("--repair",)
    filled.start()
    assert "the log is missing records" in filled.text()
    with filled.connected() as client:
        client.publish("t", "fourth", 1, 1)
    assert [p for p in queued(filled) if p != "third"] == ["first", "second", "fourth"]


@pytest.mark.on_disk
def test_store_verify_reads_the_disk_instead_of_the_page_cache(filled, tmp_path):
    def bytes_read_by_verify():
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_inblock
        Ctl(tmp_path / "none.sock").text("store", "verify",
                                         f"--data-dir={filled.directory / 'data'}")
        return 512 * (resource.getrusage(resource.RUSAGE_CHILDREN).ru_inblock - before)

    with filled.connected() as client:
        client.publish("t", random.randbytes(500_000), 1)
    filled.stop()
    bytes_read_by_verify()  # This run caches the program and the store.
    assert bytes_read_by_verify() >= 500_000
    filled.start()


def test_an_interrupted_write_is_cut_off_with_a_warning(filled):
    filled.stop()
    with log_files(filled)[-1].open("ab") as file:
        file.write(b"\xff" * 4)
    filled.start()
    assert "cut 4 bytes of an interrupted write off the log" in filled.text()
    assert queued(filled) == ["first", "second", "third"]


def test_a_repair_leaves_a_log_of_a_newer_format_alone(filled):
    filled.kill()
    path = log_files(filled)[-1]
    original = path.read_bytes()
    content = b"TQWAL\x03" + b"a newer layout" * 10
    path.write_bytes(content)
    filled.options = ("--repair",)
    filled.launch()
    assert filled.process.wait(TIMEOUT_S) == 1
    assert "was written by another version" in filled.text()
    assert path.read_bytes() == content
    path.write_bytes(original)
    filled.start()
    assert queued(filled) == ["first", "second", "third"]


@pytest.mark.once
@pytest.mark.parametrize("stop", ["stop", "kill"])
def test_the_stale_end_of_a_recycled_segment_is_no_damage(daemon, stop):
    broker, generator, sent = daemon("--store.log_keep_bytes=1M"), random.Random(1), []

    def writes_a_recycled_segment():
        for _ in range(50):
            sent.append(generator.randbytes(3000))
            client.publish("picture", sent[-1], 1, retain=True)
        return (broker.directory / "data/store/log-sectors").exists()

    with broker.connected() as client:
        wait_until(writes_a_recycled_segment, "a recycled segment", broker.text)
    getattr(broker, stop)()
    broker.start()
    assert "interrupted write" not in broker.text()
    with broker.connected() as client:
        client.subscribe(("picture", 1))
        client.take(sent[-1])
