"""A pair or a single broker with tandemq-kafka beside each node. It writes the messages below up/
to one topic of Kafka, and publishes the records of another one below down/."""

import contextlib
import pathlib
import tempfile

from support.daemon import Daemon
from support.kafka import KafkaSink
from support.pair import Pair
from support.wait import wait_until

SESSION = "$sink/kafka"


class KafkaSite:
    """Use it in a `with` block, and call start(). `topics` are the topic of `out` and that of `in`,
    and `lines` are further settings of the programs. With `direct`, the programs meet no fault of
    `kafka`. `options` and `how` are for the Pair, or with `alone` for a Daemon."""

    def __init__(self, kafka, topics, *lines, options=(), alone=False, direct=False, **how):
        self.name = kafka.unique("site")
        self.pair, self.sinks = None, {}  # The programs by their node.
        with contextlib.ExitStack() as stack:
            directory = pathlib.Path(
                stack.enter_context(tempfile.TemporaryDirectory(prefix="tandemq-site-")))
            if alone:
                self.broker = Daemon(options)
                self.broker.name = "a"
            else:
                self.broker = self.pair = Pair(directory, *options, **how)
            stack.callback(self.broker.remove)
            for node in [self.broker] if alone else self.pair.nodes:
                self.sinks[node] = KafkaSink(
                    directory / node.name, node.port, kafka, f"site = {self.name}",
                    f"out = up/# {topics[0]}", f"in = {topics[1]} down/{{key}}",
                    "in.start = earliest", *lines, start=False, direct=direct)
            if self.pair:
                self.pair.await_sync()
            self._cleanup = stack.pop_all()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        """Expects all processes to stop cleanly, unless the block has failed."""
        with self._cleanup:
            try:
                if kind is None:
                    self.stop()
                    self.broker.stop()
            finally:
                for sink in self._running():
                    sink.kill()

    @property
    def primary(self):
        return self.pair.primary if self.pair else self.broker

    @property
    def active(self):
        """The program beside the primary."""
        return self.sinks[self.primary]

    def _running(self):
        return [sink for sink in self.sinks.values() if sink.is_alive()]

    def start(self):
        """Starts the programs that do not run, and returns when the broker queues for them."""
        for sink in self.sinks.values():
            if not sink.is_alive():
                sink.start()
        wait_until(lambda: any(row.get("client") == SESSION
                               for row in self.primary.ask_rows("subscriptions list") or ()),
                   "the subscription of the program", self.text)

    def stop(self):
        for sink in self._running():
            sink.stop()

    def backlog(self, session=SESSION):
        """Returns the number of messages that a session has not acknowledged."""
        row = wait_until(lambda: self.primary.ask("clients show", client=session),
                         f"the session {session}", self.text)
        return row["queued"] + row["inflight"]

    def text(self):
        return "\n".join([f"=== {self.name}", self.broker.text(),
                          *(f"--- the program beside {node.name}\n"
                            f"{sink.text()[-2000:]}" for node, sink in self.sinks.items())])
