"""Two PostgreSQL servers with streaming replication, and the routes by which a sink finds them."""

import contextlib
import copy
import shutil
import signal
import subprocess

from support.ports import free_port, is_listening
from support.postgres import PASSWORD, Postgres, Sink
from support.wait import TIMEOUT_S, wait_until

ROUTES = ("address", "hosts", "pooled address", "pooled hosts")
POOLER = """[databases]
plant = {server}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = plain
auth_file = {users}
pool_mode = transaction
server_login_retry = 1
query_wait_timeout = 10
"""


class ReplicatedPostgres(Postgres):
    socket_directory = ".."  # Relative to the data directory.

    def start(self):
        if self.user:
            shutil.chown(self.directory, **self.user)
        super().start()

    def configure(self, name, value):
        self.sql(f"ALTER SYSTEM SET {name} = '{value}'")
        self.sql("SELECT pg_reload_conf()")
        wait_until(lambda: self.sql(f"SHOW {name}") == [[value]], name)

    def follow(self, primary):
        """Replaces the data with a copy of those of `primary`, and starts as its standby."""
        shutil.rmtree(self.data, ignore_errors=True)
        subprocess.run([self.programs / "pg_basebackup", "-D", self.data, "-h", "127.0.0.1", "-p",
                        str(primary.port), "-U", "boss", "-R", "--checkpoint=fast", "--no-sync",
                        "--no-manifest"], check=True, cwd="/", env=self.environment, **self.user)
        self.start()
        wait_until(lambda: primary.sql("SELECT 1 FROM pg_stat_replication WHERE state = "
                                       "'streaming'"), "the standby", self.text)

    def waiting_commits(self):
        """Returns the process ids of the sessions that wait for a synchronous standby."""
        return [pid for [pid] in self.sql(
            "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'")]


class PostgresPair:
    """The floating address is a symbolic link to a server's socket. As with a DNS name or a load
    balancer, open connections stay with their server when the address moves."""

    def __init__(self):
        self.primary = ReplicatedPostgres()
        self.directory = self.primary.directory
        self.standby = copy.copy(self.primary)
        self.standby.data, self.standby.log = self.directory / "data2", self.directory / "log2"
        self.standby.port = free_port()
        self.standby.follow(self.primary)
        self.primary.configure("synchronous_standby_names", "*")
        self.standby.configure("synchronous_standby_names", "*")
        self.move_address()

    def move_address(self):
        link = self.directory / "link"
        link.symlink_to(f".s.PGSQL.{self.primary.port}")
        link.replace(self.directory / ".s.PGSQL.5432")

    def fail_over(self, how=signal.SIGQUIT):
        """Stops the primary, promotes the standby, and makes the former primary its standby. The
        address does not move."""
        self.primary.stop(how)
        self.primary, self.standby = self.standby, self.primary
        if self.primary.process.poll() is not None:
            self.primary.start()
        assert self.primary.sql("SELECT pg_promote()") == [["t"]]
        self.standby.follow(self.primary)

    @contextlib.contextmanager
    def _pooler(self, server):
        """Runs PgBouncer before `server`, and yields its port."""
        port, users = free_port(), self.directory / "users"
        users.write_text(f'"sink" "{PASSWORD}"\n')
        conf = self.directory / f"pooler-{port}.ini"
        conf.write_text(POOLER.format(server=server, port=port, users=users))
        user = ["--user=nobody"] if self.primary.user else []
        with subprocess.Popen(["pgbouncer", "--quiet", *user, conf]) as process:
            try:
                wait_until(lambda: is_listening(port), "PgBouncer")
                # PgBouncer remembers the role that the server announces to its first connection.
                subprocess.run(["psql", "-Xqc", "", f"host=127.0.0.1 port={port} dbname=plant "
                                f"user=sink password={PASSWORD}"], check=True, timeout=TIMEOUT_S)
                yield port
            finally:
                process.kill()

    @contextlib.contextmanager
    def sink(self, directory, broker, route, *lines):
        """Runs a sink that reaches the database by one of ROUTES."""
        with contextlib.ExitStack() as stack:
            address = f"host={self.directory} port=5432"
            ports = [self.primary.port, self.standby.port]
            if route == "pooled address":
                address = f"host=127.0.0.1 port={stack.enter_context(self._pooler(address))}"
            if route == "pooled hosts":
                ports = [stack.enter_context(self._pooler(f"host=127.0.0.1 port={port}"))
                         for port in ports]
            if route.endswith("hosts"):
                address = f"host=127.0.0.1,127.0.0.1 port={ports[0]},{ports[1]}"
            if route == "pooled hosts":
                address += " target_session_attrs=read-write"
            sink = Sink(directory, broker.port, self.primary,
                        f"database = {address} dbname=plant user=sink", *lines)
            stack.callback(lambda: sink.is_alive() and sink.kill())
            sink.await_text("The database accepts rows")
            sink.await_text("Connected to the broker")
            yield sink

    @contextlib.contextmanager
    def sink_for_each_route(self, directory, broker):
        """Yields the sinks by the names of their tables, which also end their client ids."""
        with contextlib.ExitStack() as stack:
            tables = {route.replace(" ", "_"): route for route in ROUTES}
            yield {table: stack.enter_context(self.sink(
                directory / table, broker, route, f"database.table = {table}",
                f"broker.client_id = $sink/{table}")) for table, route in tables.items()}

    def close(self):
        self.standby.stop()
        self.primary.remove()


def unacknowledged(broker, name="postgresql"):
    session = broker.ask("clients show", client=f"$sink/{name}")
    return session["inflight"] + session["queued"]
