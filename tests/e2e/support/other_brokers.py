"""Brokers of other makers for the far end of a bridge, on 127.0.0.1 and with their default limits.

`make test-all` provides Mosquitto, NATS and aedes. The others are large, so their first use puts
them into build/brokers, without installing a package or enabling a service."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

from support import wire
from support.client import Client
from support.mosquitto import Mosquitto
from support.paths import LIBRARIES, ROOT, SUPPORT, TOOLS
from support.ports import free_port, is_listening
from support.wait import wait_until

INSTALLED = ROOT / "build/brokers"
START_TIMEOUT_S = 240
STOP_TIMEOUT_S = 120


def unpack(*packages):
    """Unpacks Debian packages and their missing dependencies once, and returns their root."""
    directory = INSTALLED / packages[0]
    root, stamp = directory / "root", directory / "unpacked"
    if not stamp.exists():
        subprocess.run([ROOT / "packaging/unpack", "/dev/stdin", directory], check=True,
                       input="\n".join(packages), text=True)
        # A link can lead to a package that is installed, or to an unpacked one by an absolute path.
        for link in [path for path in root.rglob("*") if path.is_symlink() and not path.exists()]:
            target = os.path.realpath(link).removeprefix(str(root.resolve()))
            link.unlink()
            link.symlink_to(root / target[1:] if (root / target[1:]).exists() else target)
        stamp.touch()
    return root


def version_in(text):
    return re.search(r"\d+(\.\d+)+", str(text))[0]


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


class OtherBroker:
    """A running broker with its files in `directory`. A subclass gives prepare()."""

    name = ""
    login = wire.LOGIN  # A broker without accounts accepts any.
    max_qos = 2  # The highest QoS with which a client can publish safely.
    is_durable = True  # Whether sessions and their messages survive a restart.
    skips_after_restart = False  # Whether it may keep a session but not send its messages.
    stop_signal = signal.SIGTERM

    def __init__(self, directory):
        self.directory, self.port = directory, free_port()
        self.log = directory / "output.log"
        self.environment = {**os.environ, "HOME": str(directory)}
        self.process = None
        self.helpers = []  # Processes that run until close().
        try:
            self.version, self.command = self.prepare()
            self.start()
        except BaseException:
            self.close()
            raise

    def prepare(self):
        """Writes the configuration, and returns the version and the command."""
        raise NotImplementedError

    def write(self, name, *lines):
        (self.directory / name).write_text("\n".join(lines) + "\n")
        return str(self.directory / name)

    def spawn(self, command):
        with self.log.open("ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                    cwd=self.directory, env=self.environment,
                                    start_new_session=True)

    def start(self):
        """Returns when the broker accepts a login. Some listen long before that."""
        def accepts():
            assert self.process.poll() is None, f"{self.name} has ended:\n{self.text()}"
            with contextlib.suppress(OSError, AssertionError):
                with Client(self.port, wire.V311, login=self.login) as client:
                    return client.connect()
            return None

        self.process = self.spawn(self.command)
        wait_until(accepts, f"{self.name} to start", self.text, START_TIMEOUT_S)

    def stop(self):
        """Ends the broker in an orderly way, as systemd does."""
        self.process.send_signal(self.stop_signal)
        self.process.wait(STOP_TIMEOUT_S)

    def restart(self):
        self.stop()
        self.start()

    def close(self):
        for process in filter(None, (self.process, *self.helpers)):
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def text(self):
        return self.log.read_text(errors="replace")[-4000:]


class OpenMosquitto(Mosquitto):
    """Debian's Mosquitto with the interface of OtherBroker."""

    name, login, max_qos, is_durable = "Mosquitto", wire.LOGIN, 2, True
    skips_after_restart = False
    close = Mosquitto.kill

    def __init__(self, directory, *lines):
        self.version = version_in(output_of(TOOLS / "mosquitto", "-h"))
        super().__init__(directory, "allow_anonymous true", *lines)


class Nats(OtherBroker):
    name, max_qos = "NATS", 1
    skips_after_restart = True  # Seen with 2.9.10, after about one restart in three.
    stop_signal = signal.SIGINT  # As in its systemd unit.

    def prepare(self):
        # After a reconnect NATS repeats a message only when ack_wait has passed, 30 s by default.
        settings = self.write(
            "nats.conf", "server_name: far", f"listen: 127.0.0.1:{free_port()}",
            f'jetstream {{ store_dir: "{self.directory}" }}',
            f'mqtt {{ listen: 127.0.0.1:{self.port}, ack_wait: "5s" }}')
        program = TOOLS / "nats-server"
        return version_in(output_of(program, "--version")), [program, "-c", settings]


class Aedes(OtherBroker):
    # Aedes loses messages when QoS 1 and 2 are in flight together, see findings/aedes_mixed_qos.sh.
    name, max_qos, is_durable = "aedes", 1, False

    def prepare(self):
        package = ROOT / "src/admin/console/node_modules/aedes/package.json"
        return (json.loads(package.read_text())["version"],
                ["node", SUPPORT / "aedes.mjs", str(self.port)])


def use_erlang(environment, root):
    """Makes `environment` use the Erlang that is unpacked below `root`."""
    erlang = root / "usr/lib/erlang"
    # Debian's start script ignores ERL_ROOTDIR.
    script = erlang / "bin/erl"
    script.write_text(re.sub(r"(?m)^( *ROOTDIR=).*", r'\1"$ERL_ROOTDIR"', script.read_text()))
    environment.update(
        ERL_ROOTDIR=str(erlang), LD_LIBRARY_PATH=str(root / LIBRARIES),
        ERL_LIBS=f"{root / LIBRARIES}:{erlang / 'lib'}:/{LIBRARIES}:/usr/lib/erlang/lib",
        PATH=f"{erlang / 'bin'}:{environment['PATH']}")


class RabbitMq3(OtherBroker):
    name, login, max_qos = "RabbitMQ", ("guest", "guest"), 1
    packages = ("rabbitmq-server", "erlang-base")

    def install(self):
        """Returns the directory that has sbin/rabbitmq-server."""
        root = unpack(*self.packages)
        use_erlang(self.environment, root)
        return next(root.glob("usr/lib/rabbitmq/lib/rabbitmq_server-*"))

    def prepare(self):
        home, epmd_port = self.install(), free_port()
        self.environment.update(
            ERL_EPMD_PORT=str(epmd_port), ERL_EPMD_ADDRESS="127.0.0.1",
            RABBITMQ_CONFIG_FILE=self.write("rabbitmq.conf", "listeners.tcp = none",
                                            f"mqtt.listeners.tcp.1 = 127.0.0.1:{self.port}"),
            RABBITMQ_ENABLED_PLUGINS_FILE=self.write("plugins", "[rabbitmq_mqtt]."),
            RABBITMQ_MNESIA_BASE=str(self.directory / "data"), RABBITMQ_LOGS="-",
            RABBITMQ_LOG_BASE=str(self.directory), RABBITMQ_NODENAME="far@localhost",
            RABBITMQ_DIST_PORT=str(free_port()),
            RABBITMQ_ALLOW_INPUT="true",  # The script then becomes the broker, and starts no child.
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=(
                "-noinput -kernel inet_dist_use_interface {127,0,0,1}"))
        # Erlang would start an epmd that outlives the test.
        self.helpers.append(self.spawn(["epmd"]))
        wait_until(lambda: is_listening(epmd_port), "epmd to listen", self.text)
        return (version_in(next(home.glob("plugins/rabbitmq_mqtt-*")).name),
                [home / "sbin/rabbitmq-server"])


class RabbitMq4(RabbitMq3):
    def install(self):
        prefix = INSTALLED / "rabbitmq-4"
        if not (prefix / "installed").exists():
            assert shutil.which("micromamba"), "install micromamba: RabbitMQ 4 is from conda-forge"
            subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "--override-channels",
                            "-c", "conda-forge", "rabbitmq-server=4.2.5"], check=True)
            (prefix / "installed").touch()
        self.environment["PATH"] = f"{prefix / 'bin'}:{self.environment['PATH']}"
        return prefix / "lib/rabbitmq"


class ActiveMq(OtherBroker):
    name = "ActiveMQ"

    def prepare(self):
        assert shutil.which("java"), "install default-jre-headless: ActiveMQ needs it"
        root = unpack("activemq", "libactivemq-java", "libmqtt-client-java", "libhawtdispatch-java")
        home, libraries = root / "usr/share/activemq", self.directory / "lib"
        libraries.mkdir()
        # Without these it listens and never responds.
        for jar in ("mqtt-client.jar", "hawtdispatch.jar", "hawtdispatch-transport.jar"):
            (libraries / jar).symlink_to(root / "usr/share/java" / jar)
        version = version_in(next(root.glob("usr/share/java/activemq-broker-*.jar")).name)
        return version, ["java", "-XX:TieredStopAtLevel=1", f"-Dactivemq.home={home}",
                         f"-Dactivemq.base={self.directory}", "-jar", home / "bin/activemq.jar",
                         "start", f"broker:(mqtt://127.0.0.1:{self.port})?useJmx=false"]


class Ejabberd(OtherBroker):
    name, login, is_durable = "ejabberd", ("plant@localhost", "any"), False

    def prepare(self):
        root = unpack("ejabberd", "erlang-base")
        use_erlang(self.environment, root)
        self.environment.update(
            EJABBERD_LOG_PATH=str(self.directory / "ejabberd.log"),
            EJABBERD_CONFIG_PATH=self.write(
                "ejabberd.yml", "hosts: [localhost]", "acme: {auto: false}",
                "auth_method: [anonymous]", "anonymous_protocol: both",
                "allow_multiple_connections: true", "modules: {mod_mqtt: {}}",
                f"listen: [{{module: mod_mqtt, ip: 127.0.0.1, port: {self.port}}}]"))
        version = version_in(next((root / LIBRARIES).glob("ejabberd-*")).name)
        return version, ["erl", "-noinput", "-mnesia", "dir", f'"{self.directory / "data"}"',
                         "-s", "ejabberd"]
