"""Whatever can expire becomes a problem in time, with advice for the file that is at fault."""

import time

import pytest

from support.bridges import write_bridge
from support.certificates import PAST, Authority
from support.ctl import ctl_of
from support.ports import free_port
from support.revocations import logged_in
from support.tls_client import TlsListener
from support.wait import wait_until

DAY_S = 86400


def days(begin, end):
    """Returns the dates of a lifetime that is given in days from now."""
    return [time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * DAY_S))
            for day in (begin, end)]


def problems(broker, kind):
    return {row["subject"]: row["text"] for row in broker.ask_rows("problems", all=True)
            if row.get("kind") == kind and not row["resolved"]}


def await_problems(broker, kind, count):
    wait_until(lambda: len(problems(broker, kind)) == count, f"{count} of {kind}", broker.text)
    return problems(broker, kind)


def test_a_revocation_list_that_expires_is_blamed_and_disconnects_nobody(daemon, tmp_path):
    listener = TlsListener(tmp_path)
    authority, device = listener.authority, listener.authority.issue("press")
    broker = daemon(listener.asks_clients(crl=authority.crl(days(-6, 1))).option())
    [text] = await_problems(broker, "tls_file_expiring", 1).values()
    assert "revocation list expires in" in text and "config reload" in text
    with listener.connected(device) as client:
        authority.crl(PAST)
        ctl_of(broker).text("config", "reload")
        assert not logged_in(listener.client(device))
        [text] = await_problems(broker, "unverifiable_client", 1).values()
        assert "CRL has expired" in text and "Do not change the device" in text
        assert not problems(broker, "client_certificate")
        await_problems(broker, "tls_file_expired", 1)
        authority.crl()
        ctl_of(broker).text("config", "reload")
        await_problems(broker, "tls_file_expired", 0)
        assert not problems(broker, "tls_file_expiring")
        client.ping()


def test_a_missing_list_is_a_problem_before_a_device_needs_it(daemon, tmp_path):
    listener = TlsListener(tmp_path)
    authority = listener.authority
    twin = Authority(tmp_path / "twin" / authority.directory.name)
    faulty = twin.crl().read_text(), authority.crl(days(1, 9)).read_text()
    lists = authority.crl()
    broker = daemon(listener.asks_clients(crl=lists).option())
    with listener.connected(authority.issue("press")) as client:
        for number, text in enumerate(faulty):
            lists.write_text(text)
            ctl_of(broker).text("config", "reload")
            ctl_of(broker).text("passwd", "set", f"user{number}", "--kind=scram", input=b"secret")
            assert "is missing" in await_problems(broker, "tls_file_expired", 1)["CN=authority"]
            authority.crl()
            ctl_of(broker).text("config", "reload")
            await_problems(broker, "tls_file_expired", 0)
        client.ping()


@pytest.mark.parametrize("state, lifetime", [("expiring", (-7100, 200)), ("expired", (-9, -1))])
def test_every_file_is_watched(daemon, tmp_path, state, lifetime):
    listener = TlsListener(tmp_path).asks_clients()
    old = Authority(tmp_path / "old", listener.authority, days(*lifetime))
    own = listener.authority.issue("own", dates=days(*lifetime))
    for path in (listener.server.cert, listener.authority.pem):
        path.write_text(path.read_text() + old.pem.read_text())
    files = f"cert={own.cert}&key={own.key}"
    bridges = write_bridge(tmp_path / "bridges", free_port(), "a out 1", scheme="mqtts",
                           query=f"?ca={old.pem}&{files}")
    console = f"https://127.0.0.1:{free_port()}"
    broker = daemon(listener.option(), f"--bridge.file={bridges}", f"--alert.ca={old.pem}",
                    f"--auth.http_url=https://127.0.0.1:{free_port()}/",
                    f"--auth.http_ca={old.pem}", f"--admin.http={console}?{files}")
    subjects = "\n".join(await_problems(broker, f"tls_file_{state}", 6))
    for setting in (f"{listener.port} cert (/CN=old)", f"{listener.port} ca (/CN=old)", "alert.ca",
                    "' cert (/CN=own)", "' ca (/CN=old)", "auth.http_ca"):
        assert setting in subjects
    assert list(problems(broker, f"certificate_{state}")) == [console]
    assert bool(logged_in(listener.client(old.issue("press")))) == (state == "expiring")
    await_problems(broker, "unverifiable_client", int(state == "expired"))


def test_a_device_is_listed_until_its_certificate_is_renewed(daemon, tmp_path):
    listener = TlsListener(tmp_path).asks_clients()
    old, new = (listener.authority.issue(name, subject="/CN=press", dates=days(*lifetime))
                for name, lifetime in (("old", (-5, 1)), ("new", (-1, 5))))
    broker = daemon(listener.option())
    with listener.connected(old, client_id="press"):
        ends_at_s = broker.ask("clients show", client="press")["certificate_expires_at"] / 1000
        assert ends_at_s == pytest.approx(time.time() + DAY_S, abs=300)
        assert "certificate expires" in ctl_of(broker).text("clients", "show", "press")
    assert "expires at" in problems(broker, "device_certificate")["press"]
    with listener.connected(new, client_id="press"):
        await_problems(broker, "device_certificate", 0)


def test_an_overdue_renewal_is_a_problem(daemon, tmp_path):
    own = Authority(tmp_path / "tandemq CA 1").issue("own", dates=days(-480, 344))
    cert, key = (path.rename(tmp_path / path.name) for path in (own.cert, own.key))
    broker = daemon(f"--listener=mqtts://127.0.0.1:{free_port()}?cert={cert}&key={key}")
    [text] = await_problems(broker, "tls_file_expiring", 1).values()
    assert "tls issue" in text


@pytest.mark.once
def test_the_primary_reports_the_files_of_the_standby(pair, tmp_path):
    authority = Authority(tmp_path / "ca")
    own = {"a": authority.issue("a"), "b": authority.issue("b", dates=days(-300, 2))}

    def options(name):
        cert, key = own[name].cert, own[name].key
        return (f"--replication.tls.cert={cert}", f"--replication.tls.key={key}",
                f"--listener=mqtts://127.0.0.1:{free_port()}?cert={cert}&key={key}")

    nodes = pair(f"--replication.tls.ca={authority.pem}", own=options)
    assert set(await_problems(nodes.primary, "tls_file_expiring", 2)) == {
        "replication.tls.cert of b (/CN=b)", f"b: {own['b'].cert}"}
    nodes.standby.stop()
    own["b"].cert.write_text(own["a"].cert.read_text())
    own["b"].key.write_text(own["a"].key.read_text())
    nodes.standby.begin()
    await_problems(nodes.primary, "tls_file_expiring", 0)
