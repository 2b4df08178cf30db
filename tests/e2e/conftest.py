"""How the end-to-end tests run, and the fixtures that most of them use."""

import os
import pathlib
import resource
import shutil
import tempfile

import pytest

from support import environment, netns, openapi, profile, scale, tiers
from support.daemon import Daemon, stop_and_remove
from support.machine import Machine
from support.pair import Node, Pair, long_timeouts, meeting, write_secret
from support.peer_proxy import PeerProxy
from support.peer_speaker import PLAIN
from support.ports import free_port
from support.symptoms import Symptoms

# Modules with further fixtures.
pytest_plugins = ["support.mosquitto", "support.bridges", "support.net_failover",
                  "support.witnessed_pair", "support.frozen_disk", "support.kafka_operator",
                  "support.make_run", "support.plant"]

WORKERS_PER_CORE = 4  # The tests mostly wait.
WORKERS_MAX = 16
TMPFS = "/dev/shm"
TMPFS_MIN_BYTES = 4 << 30
DISK = os.environ.get("TMPDIR", "/var/tmp")  # /tmp may be a small tmpfs.
OTHER_TIERS = {"long", "packages"}  # Directories that pytest enters only on request.


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("short", "rest", "all"), default="all",
                     help="the tests in short.txt, all others, or both")
    parser.addoption("--full", action="store_true",
                     help="full durations and new seeds for the tests marked as scaled")
    parser.addoption("--symptoms", metavar="FILE",
                     help="write a table of the symptoms that were played, with their answers")
    parser.addoption("--outcomes", metavar="FILE",
                     help="append a table row for each plant, even if its test fails")


def pytest_configure(config):
    # The other tiers build and download, for which they need the caller's compiler and proxy.
    environment.clear(only_settings=any(OTHER_TIERS.intersection(path.split("/"))
                                        for path in config.args))
    openapi.watch_http_client()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))  # A login shell allows only 1,024.
    if config.getoption("--full"):
        os.environ[scale.FULL_VARIABLE] = "1"


def pytest_xdist_auto_num_workers():
    return min(WORKERS_PER_CORE * len(os.sched_getaffinity(0)), WORKERS_MAX)


def pytest_generate_tests(metafunc):
    """Runs each test with the variants of profile.THREADS."""
    test = metafunc.definition
    variants = ["shipped", "always"]
    if test.get_closest_marker("also_without_net_threads"):
        if len(os.sched_getaffinity(0)) > 2:  # With fewer processors, the default is 0 anyway.
            variants.append("none")
    elif test.get_closest_marker("once") or test.path.parent.name in OTHER_TIERS:
        return
    metafunc.parametrize("net_threads", variants, ids="threads-{}".format, indirect=True)


def variant_of(item):
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    return parameters.get("net_threads")


def is_short(item):
    """The symptoms are counted together, and some are slow, so none of them is in `make test`."""
    variant = "always" if item.path.stem == "test_threads" else "shipped"
    return (variant_of(item) in (variant, None) and "symptoms" not in item.fixturenames and
            tiers.is_listed(item.nodeid.partition("[")[0]))


@pytest.hookimpl(tryfirst=True)  # Before -m chooses, and before pytest-xdist reads the groups.
def pytest_collection_modifyitems(config, items):
    if (tier := config.getoption("--tier")) != "all":
        items[:] = [item for item in items if is_short(item) == (tier == "short")]
    for item in items:
        if "symptoms" in item.fixturenames:
            item.add_marker("symptoms")
            # They fill one table, so they share a worker.
            item.add_marker(pytest.mark.xdist_group(f"symptoms-{variant_of(item)}"))
        if item.path.parent.name in OTHER_TIERS or scale.scaled(False, True):
            item.add_marker(pytest.mark.timeout(3600))
    # Long tests begin first, so that the workers end together. test_symptoms counts the others.
    items.sort(key=lambda item: (item.path.stem == "test_symptoms",
                                 not item.get_closest_marker("symptoms"),
                                 not item.get_closest_marker("scaled")))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """CI can run every test, so a skip is a failure there."""
    report = (yield).get_result()
    if report.skipped and os.environ.get("CI"):
        report.outcome, report.longrepr = "failed", f"CI allows no skip. {report.longrepr[-1]}"
    item.result = report.outcome  # For fixtures that report it.


@pytest.fixture(scope="session", autouse=True)
def scratch():
    """Puts the temporary files of this worker on a tmpfs, if there is one with room. Yields a
    directory on the disk for the tests that need one."""
    has_room = os.access(TMPFS, os.W_OK) and shutil.disk_usage(TMPFS).free >= TMPFS_MIN_BYTES
    can_execute = has_room and not os.statvfs(TMPFS).f_flag & os.ST_NOEXEC
    memory = TMPFS if can_execute else DISK
    with (tempfile.TemporaryDirectory(prefix="tandemq-", dir=memory) as fast,
          tempfile.TemporaryDirectory(prefix="tandemq-", dir=DISK) as disk):
        for directory in (fast, disk):
            os.chmod(directory, 0o711)  # PostgreSQL runs as another user.
        tempfile.tempdir = fast
        yield disk


@pytest.fixture(autouse=True)
def temporary_directory(request, scratch, monkeypatch):
    if request.node.get_closest_marker("on_disk") or "machines" in request.fixturenames:
        monkeypatch.setattr(tempfile, "tempdir", scratch)


@pytest.fixture(autouse=True)
def checked_responses(request):
    """Fails after the test, because a loop that polls or a thread could swallow an exception."""
    yield
    if report := openapi.take_report(request.node.nodeid):
        pytest.fail(report, pytrace=False)


@pytest.fixture(autouse=True)
def tmp_path(temporary_directory):
    """As that of pytest, but beside the other files of the test, and removed after it. Autouse
    fixtures end last, so the other fixtures have stopped their programs by then."""
    with tempfile.TemporaryDirectory(prefix="test-") as directory:
        yield pathlib.Path(directory)


@pytest.fixture(autouse=True)
def net_threads(request, monkeypatch):
    """Sets the variant of the thread settings for the daemons of this test."""
    monkeypatch.setattr(profile, "threads", getattr(request, "param", profile.threads))


@pytest.fixture(scope="session")
def symptoms(request):
    """The table of symptoms, to which tests add rows."""
    table = Symptoms()
    yield table
    if path := request.config.getoption("--symptoms"):
        pathlib.Path(path).write_text(table.table())


@pytest.fixture
def daemon():
    """A function that starts a daemon with the strict profile and options of the test's own."""
    started = []

    def start(*options, **how):
        started.append(Daemon(options, **how))
        return started[-1]

    yield start
    stop_and_remove(started)


@pytest.fixture(scope="session")
def shared_daemons(scratch):  # Naming scratch makes pytest stop them before it removes their files.
    """The daemons behind `broker` and `open_broker`, by their options."""
    started = {}
    yield started
    stop_and_remove(started.values())


def lend(daemons, *options):
    """Yields the shared daemon with these options. A test that kills the daemon fails, and the next
    test starts it again."""
    if options not in daemons:
        daemons[options] = Daemon(options)
    lent = daemons[options]
    if not lent.is_alive():
        lent.start()
    yield lent
    lent.check()


@pytest.fixture
def broker(shared_daemons, net_threads):
    """A daemon with the strict profile that the tests of a worker share."""
    yield from lend(shared_daemons, *profile.thread_options())


@pytest.fixture
def open_broker(shared_daemons, net_threads):
    """As `broker`, without logins and access rules, which could hide why a packet is refused."""
    yield from lend(shared_daemons, *profile.thread_options(), profile.OPEN)


@pytest.fixture
def pair(tmp_path, request):
    """A function that starts a pair of nodes; `a` leads. A failed test prints their logs."""
    started = []

    def start(*options, **how):
        started.append(Pair(tmp_path, *options, **how))
        return started[-1]

    yield start
    if request.node.result == "failed":
        print(*(nodes.text() for nodes in started), sep="\n")
    stop_and_remove(started)


@pytest.fixture
def machines():
    """A function that boots bare machines on a network of their own, such as machines("a", "b")."""
    network = netns.Network()
    started = []

    def boot(*hosts, **how):
        started.extend(Machine(network, host, **how) for host in hosts)
        return started[-len(hosts):]

    yield boot
    try:
        for machine in started:
            machine.close()
    finally:
        network.close()


@pytest.fixture
def lone_primary(tmp_path):
    """A node that leads, whose standby the test is: the node, its port for that, the secret."""
    secret = write_secret(tmp_path / "secret")
    port = free_port()
    node = Node("a", (*meeting(port, free_port(), secret), PLAIN, "--failover.policy=manual",
                      *long_timeouts(())))
    try:
        assert node.ctl("promote", "--force").returncode == 0
        yield node, port, secret.read_bytes().strip()
        node.stop()
    finally:
        node.remove()


@pytest.fixture
def proxy():
    """Stands between the nodes of a pair that is started with peer_ports=proxy.between."""
    peer_proxy = PeerProxy()
    yield peer_proxy
    peer_proxy.close()
