"""The traffic of the plant, and the readers of all its destinations."""

import asyncio
import contextlib
import random
import subprocess
import threading
import traceback

from soak import stopwatch
from soak.clients import Probe, Publisher, Site, Subscriber
from soak.ledger import number_of, payload_of
from soak.plant import OFFICE, TLS_PORT
from support import wire
from support.netns import VIP

# Topics, with the seconds between two messages and the bytes of their filler.
DEVICES = {f"hall/{index % 4}/device-{index}": (1, 60) for index in range(100)}
RECIPES = {f"recipes/recipe-{index}": (300, 4000) for index in range(20)}
COMMANDS = {f"commands/command-{index}": (0.5, 60) for index in range(4)}  # From the remote site.
ORDERS = "orders/line-1"  # From Kafka.
USERS = ("scada", *(topic.rpartition("/")[2] for topic in (*DEVICES, *RECIPES)))
BRIDGED = ("hall/1/", "recipes/")
AT_PAIR = ("hall/", "recipes/", "commands/")
BATCH_S = 2  # Between two queries of the table, and two batches of orders.
ORDERS_PER_BATCH = 10
# The rows stay in the table, because the sink needs them to recognise a redelivery.
PREPARE_TABLE = """ALTER TABLE mqtt ADD judged boolean NOT NULL DEFAULT false;
CREATE INDEX ON mqtt (id) WHERE NOT judged"""
NEW_ROWS = """WITH new AS (UPDATE mqtt SET judged = true WHERE NOT judged RETURNING *)
SELECT topic, convert_from(payload, 'UTF8') FROM new ORDER BY id"""


class Load:
    def __init__(self, plant, seed):
        self.plant, self.ledger, self.rng = plant, plant.ledger, random.Random(seed)
        self.pair = Site(VIP, plant.trust, plant.passwords)
        self.remote = Site(OFFICE, plant.trust, plant.remote_passwords)
        self.gaps = []  # The start and the end of each gap that the stopwatch has measured.
        self.database_lock = threading.Lock()  # Hold it while PostgreSQL is down.
        self.publishes, self.ends = threading.Event(), threading.Event()
        self.publishers = []
        for index, topic in enumerate((*DEVICES, *RECIPES, *COMMANDS)):
            self.ledger.add_stream(topic, 1 + index // 4 % 2 if topic in DEVICES else 1 + index % 2,
                                   is_retained=topic in RECIPES or index % 3 == 0)
            site, user = ((self.remote, "office") if topic in COMMANDS
                          else (self.pair, topic.rpartition("/")[2]))
            self.publishers.append(Publisher(
                self.ledger, site, topic, user, wire.V311 if index % 5 < 2 else wire.V5,
                is_at_pair=site is self.pair))
        self.ledger.add_stream(ORDERS, 2)
        # One of these two is always offline, so that each fault meets a queue.
        self.shifts = [
            Subscriber(self.ledger, self.pair, "early shift", "scada", wire.V5, "hall/0/"),
            Subscriber(self.ledger, self.pair, "late shift", "scada", wire.V311, "hall/3/")]
        self.subscribers = [
            Subscriber(self.ledger, self.pair, "scada", "scada", wire.V5, *AT_PAIR, "orders/"),
            Subscriber(self.ledger, self.remote, "remote site", "office", wire.V5, *BRIDGED),
            *self.shifts]
        self.ledger.add_destination("PostgreSQL", "hall/")
        self.ledger.add_destination("Kafka", "hall/2/")

    def start(self):
        self.plant.postgres.sql(PREPARE_TABLE)
        reader = subprocess.Popen(
            [*self.plant.kafka.kcat, "-C", "-u", "-E", "-t", "plant", "-f", r"%k %s\n", "-X",
             "isolation.level=read_committed"], stdout=subprocess.PIPE)
        self._spawn(lambda: self._read_kafka(reader))
        self.plant.stack.callback(reader.kill)
        timer = stopwatch.start(VIP, TLS_PORT, self.plant.trust, "auditor",
                                self.plant.passwords["auditor"])
        self._spawn(lambda: self._read_gaps(timer))
        self.plant.stack.callback(timer.kill)
        for work in (lambda: asyncio.run(self._run_clients()), self._read_table, self._order):
            self._spawn(work)
        self.plant.stack.callback(self.ends.set)
        self.plant.until(lambda: [subscriber.name for subscriber in self.subscribers
                                  if not subscriber.is_subscribed],
                         "the subscribers")
        self.publishes.set()
        self.change_shifts()

    def _spawn(self, work):
        def guarded():
            try:
                work()
            except Exception:  # pylint: disable=broad-except
                self.ledger.violations.append(f"the load has failed: {traceback.format_exc()}")

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        self.plant.stack.callback(thread.join, 10)

    async def _run_clients(self):
        work = [*(client.stay_connected(self.rng)
                  for client in (*self.publishers, *self.subscribers)),
                *map(self._measure, self.publishers)]
        tasks = list(map(asyncio.create_task, work))
        while not self.ends.is_set():
            for task in (await asyncio.wait(tasks, timeout=1,
                                            return_when=asyncio.FIRST_COMPLETED))[0]:
                task.result()

    async def _measure(self, publisher):
        period_s, size = {**DEVICES, **RECIPES, **COMMANDS}[publisher.topic]
        while not self.publishes.is_set():
            await asyncio.sleep(self.rng.random())
        while True:
            if self.publishes.is_set():
                publisher.publish(self.rng.randbytes(size // 2).hex())
            await asyncio.sleep(period_s * self.rng.uniform(0.5, 1.5))

    def _order(self):
        while not self.ends.wait(BATCH_S):
            if self.publishes.is_set():
                numbers = [self.ledger.next_number(ORDERS) for _ in range(ORDERS_PER_BATCH)]
                subprocess.run([*self.plant.kafka.kcat, "-P", "-t", "orders", "-k",
                                ORDERS.partition("/")[2], "-X", "enable.idempotence=true"],
                               input=b"\n".join(map(payload_of, numbers)) + b"\n", check=True)
                self.ledger.acknowledge(ORDERS, numbers[-1])

    def _read_gaps(self, timer):
        with timer:
            for line in timer.stdout:
                self.gaps.append(tuple(map(float, line.split())))
        assert self.ends.is_set(), f"the stopwatch has exited with status {timer.returncode}"

    def _read_kafka(self, reader):
        with reader:
            for line in reader.stdout:
                topic, payload = line.split()
                self.ledger.receive("Kafka", topic.decode(), number_of(payload))
        assert self.ends.is_set(), "kcat has ended"

    def _read_table(self):
        while not self.ends.wait(BATCH_S):
            with self.database_lock:
                rows = self.plant.postgres.sql(NEW_ROWS)
            for topic, payload in rows:
                self.ledger.receive("PostgreSQL", topic, number_of(payload.encode()))

    # --- for the main thread

    def change_shifts(self):
        self.shifts.reverse()
        self.shifts[0].is_wanted, self.shifts[1].is_wanted = True, False

    def await_delivery(self):
        """Waits until all messages so far have reached every destination that is online. Returns
        the ledger's mark for them."""
        mark = self.ledger.mark()
        self.plant.until(lambda: self.missing(mark), "all messages to arrive")
        return mark

    def missing(self, mark):
        return self.ledger.missing(
            mark, [name for name in self.ledger.arrived if name != self.shifts[1].name])

    def check_retained(self, mark, place, site, user, prefixes):
        wanted = {topic for topic, stream in self.ledger.streams.items()
                  if stream.is_retained and mark[topic] and topic.startswith(prefixes)}

        def retained(messages):
            return {message.topic: number_of(message.payload) for message in messages
                    if message.retain}

        def read():
            with Probe(site) as probe:
                assert probe.log_in(user, site.passwords[user]), f"{user} cannot log in"
                probe.subscribe(*(f"{prefix}#" for prefix in prefixes))
                # Live messages keep coming, so a missing value has to end the wait by their count.
                with contextlib.suppress(TimeoutError):
                    probe.read_until(lambda messages: wanted <= retained(messages).keys()
                                     or len(messages) > 10 * len(wanted))
                probe.subscribe("gate/none")  # Fails if the silence was that of a lost broker.
                self.ledger.verify_retained(place, mark, retained(probe.messages), *prefixes)

        self.conclusively(read, f"the retained values of {place}")

    def conclusively(self, probe, what):
        """Repeats `probe` until no connection fails in it."""
        def problem():
            try:
                return probe()
            except OSError as error:
                return repr(error)

        self.plant.until(problem, what)
