"""A stand-in for Apache Kafka 4. Unlike the mock cluster of librdkafka, it fences
producers and hides open and aborted transactions. bridges/test_kafka_standin.py compares it with a
real server. It has no group membership, retention or compaction, and never creates a topic unasked.

Tests use it through support/kafka.py. To run it by hand, in tests/e2e:

    python3 -m support.kafka_standin 9092 plant:3 orders:1
"""

import argparse
import asyncio
import collections
import contextlib
import json
import math
import socket
import ssl

from support import kafka_standin_wire as wire
from support.kafka_standin_session import Policy, Session
from support.kafka_standin_state import Cluster

NAME_OF = {api.key: api.name for api in reversed(wire.APIS.values())}
LOOPBACK = "127.0.0.1"
BUFFER_BYTES = 4 << 20
FRAME_MAX_BYTES = 100 << 20
END_TXN_ERROR = slice(8, 10)  # Follows the correlation id and the throttle time.


async def read_frame(reader):
    size = int.from_bytes(await reader.readexactly(4), "big")
    if size > FRAME_MAX_BYTES:  # The start of a TLS handshake looks like this.
        raise ConnectionAbortedError
    return await reader.readexactly(size)


def name_of(request):
    return NAME_OF.get(int.from_bytes(request[:2], "big"), "other")


class Relay:
    """Takes the place of a Session, and passes the requests to a real server with one broker on
    this machine. Replaces that broker's port in the responses, so that clients stay here."""

    is_over = False

    def __init__(self, server, own_port):
        self.server = host, server_port = server
        self.real, self.own = (host.encode() + wire.INT32.write(port)
                               for port in (server_port, own_port))
        self.reader = self.writer = None

    async def respond(self, request):
        if not self.writer:
            self.reader, self.writer = await asyncio.open_connection(*self.server,
                                                                     limit=BUFFER_BYTES)
        self.writer.write(wire.BYTES.write(request))
        response = await read_frame(self.reader)
        if name_of(request) in ("metadata", "find_coordinator"):
            return response.replace(self.real, self.own)
        return response

    def close(self):
        if self.writer:
            self.writer.close()


class Listener:
    """A port with its connections and faults. As in Kafka, a connection executes one request at a
    time. The public methods are the commands of the control channel; see support/kafka.py."""

    def __init__(self, address, make_session, policy, tls=None):
        self.address, self.make_session, self.policy, self.tls = address, make_session, policy, tls
        self.server, self.transports = None, set()
        self.thawed, self.released = asyncio.Event(), asyncio.Event()
        self.thawed.set()
        self.to_lose, self.to_hold = collections.Counter(), collections.Counter()  # By request.
        self.commit_delay_s = 0
        self.counters = collections.Counter()

    async def _serve(self, reader, writer):
        session = self.make_session()
        self.transports.add(writer.transport)
        try:
            while self.server and not session.is_over:
                request = await read_frame(reader)
                await self.thawed.wait()
                if writer.is_closing():
                    break
                response = await self._respond(session, request)
                await self.thawed.wait()
                writer.write(wire.BYTES.write(response))
                await writer.drain()
        except (OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            pass  # The client has left, a fault ends the connection, or the process ends.
        finally:
            self.transports.discard(writer.transport)
            session.close()
            writer.close()

    async def _respond(self, session, request):
        name = name_of(request)
        self.counters[name] += 1
        if name == "end_txn" and self.commit_delay_s:
            await asyncio.sleep(self.commit_delay_s)
        response = await session.respond(request)
        if name == "end_txn" and any(response[END_TXN_ERROR]):
            return response  # The faults below are for a transaction that has ended.
        if self.to_hold[name]:
            self.to_hold[name] -= 1
            self.counters["held"] += 1
            await self.released.wait()
        if self.to_lose[name]:
            self.to_lose[name] -= 1
            self.counters["lost"] += 1
            raise ConnectionAbortedError
        return response

    async def start(self):
        if not self.server:
            self.server = await asyncio.start_server(self._serve, *self.address, ssl=self.tls,
                                                     limit=BUFFER_BYTES, start_serving=False)
            await self.server.start_serving()

    async def stop(self):
        if self.server:
            self.server.close()
        self.server = None
        for transport in self.transports:
            transport.abort()

    async def freeze(self):
        self.thawed.clear()

    async def thaw(self):
        self.thawed.set()

    async def lose(self, request, count):
        self.to_lose[wire.APIS[request].name] += count

    async def hold(self, request, count):
        self.to_hold[wire.APIS[request].name] = math.inf if count is None else count

    async def release(self):
        self.to_hold.clear()
        self.counters["held"] = 0
        self.released.set()
        self.released = asyncio.Event()

    async def delay_commits(self, delay_ms):
        self.commit_delay_s = delay_ms / 1000

    async def be_busy(self, every):
        self.policy.busy_every = every

    async def set_password(self, password):
        self.policy.password = password

    async def deny(self, kind, name, rights):
        self.policy.denied.update((kind, name, right) for right in rights)

    async def allow_all(self):
        self.policy.denied.clear()

    async def heal(self):
        self.to_lose.clear()
        self.commit_delay_s = self.policy.busy_every = 0
        for undo in (self.allow_all, self.release, self.thaw, self.start):
            await undo()

    async def stats(self):
        return self.counters


class Brokers:
    """The commands for the whole cluster. All other commands go to the first broker's Listener."""

    def __init__(self, cluster, listeners):
        self.cluster, self.listeners = cluster, dict(zip(cluster.nodes, listeners))

    def __getattr__(self, name):
        return getattr(self.listeners[1], name)

    async def fail_broker(self, node, silently):
        self.cluster.down.add(node)
        await (self.listeners[node].freeze if silently else self.listeners[node].stop)()

    async def restore_broker(self, node):
        await self.listeners[node].heal()
        self.cluster.down.discard(node)

    async def configure(self, attributes):
        assert attributes.keys() <= vars(self.cluster).keys(), attributes
        vars(self.cluster).update(attributes)

    async def truncate(self, topic, offset):
        self.cluster.partition((topic, 0)).truncate(offset)


async def obey(brokers, descriptor):
    """Executes commands until the socket closes. A command is a line of JSON with the name of a
    method and its arguments; the response is a line of JSON with the result."""
    reader, writer = await asyncio.open_connection(sock=socket.socket(fileno=descriptor))
    while line := await reader.readline():
        name, *arguments = json.loads(line)
        writer.write(json.dumps(await getattr(brokers, name)(*arguments)).encode() + b"\n")


def parse_address(text):
    host, _, port = text.rpartition(":")
    return host or LOOPBACK, int(port)


def parse_options():
    parser = argparse.ArgumentParser(description="A stand-in for Apache Kafka.")
    parser.add_argument("address", type=parse_address, metavar="[HOST:]PORT")
    parser.add_argument("topics", nargs="*", metavar="TOPIC:PARTITIONS")
    parser.add_argument("--tls", nargs=2, metavar=("CERTIFICATE", "KEY"))
    parser.add_argument("--password", help="requires SASL PLAIN or SCRAM with the user sink")
    parser.add_argument("--broker", type=parse_address, metavar="[HOST:]PORT", action="append",
                        default=[], help="a further broker")
    parser.add_argument("--direct", type=parse_address, metavar="[HOST:]PORT", action="append",
                        default=[],
                        help="once for each broker: a second listener, without TLS, login and faults")
    parser.add_argument("--control", type=int, metavar="DESCRIPTOR", help="a socket for commands")
    parser.add_argument("--relay", type=parse_address, metavar="HOST:PORT",
                        help="only adds faults to a real server on this machine")
    return parser.parse_args()


async def main(options):
    addresses = [options.address, *options.broker]
    cluster, policy, tls = Cluster(len(addresses)), Policy(options.password), None
    for topic in options.topics:
        name, partitions = topic.split(":")
        cluster.create_topic(name, int(partitions), {})
    if options.tls:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*options.tls)

    def make_session():
        if options.relay:
            return Relay(options.relay, options.address[1])
        return Session(cluster, policy, addresses)

    listeners = [Listener(address, make_session, policy, tls) for address in addresses]
    for listener in listeners:
        await listener.start()
    # As in a real cluster, each broker has its own address.
    for direct in options.direct:
        await Listener(direct, lambda: Session(cluster, Policy(), options.direct), Policy()).start()
    await (listeners[0].server.serve_forever() if options.control is None else
           obey(Brokers(cluster, listeners), options.control))


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        asyncio.run(main(parse_options()))
