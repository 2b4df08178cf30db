"""How the stand-in for Kafka responds to the requests of one connection."""

import asyncio
import base64
import contextlib
import hashlib
import hmac
import inspect
import io
import secrets

from support import kafka_standin_wire as wire
from support.kafka_standin_state import DEFAULT_CONFIGS, check
from support.kafka_standin_wire import Error, Refusal

USER = "sink"
BEFORE_LOGIN = ("api_versions", "sasl_handshake", "sasl_authenticate")
API_OF = {(api.key, version): api for api in wire.APIS.values() for version in api.versions}
# librdkafka infers features from old versions, and then uses the newest. So each range begins at 0.
ANNOUNCED = [(key, 0, newest) for key, newest in dict(sorted(API_OF)).items()]
DENIED = {"topic": Error.TOPIC_AUTHORIZATION_FAILED, "group": Error.GROUP_AUTHORIZATION_FAILED,
          "transactional_id": Error.TRANSACTIONAL_ID_AUTHORIZATION_FAILED}
STATED_CONFIG, DEFAULT_CONFIG = 1, 5  # The sources in DescribeConfigs.


class Policy:
    """The password and the refusals of one listener."""

    def __init__(self, password=None):
        self.password = password  # None if clients do not log in.
        self.denied = set()  # Tuples of a kind of resource, its name, and a right.
        self.busy_every = 0  # Every nth request to the transaction coordinator is refused.
        self.coordinator_requests = 0

    def authorize(self, kind, name, right):
        check((kind, name, right) not in self.denied, DENIED[kind])

    def admit_to_coordinator(self):
        self.coordinator_requests += 1
        check(not self.busy_every or self.coordinator_requests % self.busy_every,
              Error.CONCURRENT_TRANSACTIONS)


def plain_login(password):
    """Receives the client's message, and returns the last response, or None to refuse the login."""
    message = yield
    return "" if message.split("\0")[1:] == [USER, password] else None


def scram_login(password, digest):
    """Like plain_login(), but yields a challenge. The nonce must be exact, as in Kafka 4."""
    first = (yield).removeprefix("n,,")
    user, nonce = (field[2:] for field in first.split(","))
    nonce, salt, rounds = nonce + secrets.token_hex(), secrets.token_bytes(), 4096
    challenge = f"r={nonce},s={base64.b64encode(salt).decode()},i={rounds}"
    final, proof = (yield challenge).split(",p=")
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), salt, rounds)
    client_key, server_key = (hmac.digest(salted, name, digest)
                              for name in (b"Client Key", b"Server Key"))
    transcript = f"{first},{challenge},{final}".encode()
    signature = hmac.digest(hashlib.new(digest, client_key).digest(), transcript, digest)
    proved = bytes(left ^ right for left, right in zip(base64.b64decode(proof), signature))
    if (user, final, proved) != (USER, f"c=biws,r={nonce}", client_key):
        return None
    return "v=" + base64.b64encode(hmac.digest(server_key, transcript, digest)).decode()


LOGINS = {"PLAIN": plain_login,
          "SCRAM-SHA-256": lambda password: scram_login(password, "sha256"),
          "SCRAM-SHA-512": lambda password: scram_login(password, "sha512")}


def attempt(function, *arguments, otherwise=None):
    """Returns an error code, and the function's result or `otherwise`."""
    try:
        return Error.NONE, function(*arguments)
    except Refusal as refusal:
        return refusal.error, otherwise


def error_of(function, *arguments):
    return attempt(function, *arguments)[0]


class Session:
    """Has a method for each request of wire.APIS, which takes the fields of the request and returns
    those of the response. A 0 at the start or the end of a response is the throttle time."""

    def __init__(self, cluster, policy, addresses):
        self.cluster, self.policy = cluster, policy
        self.addresses = dict(zip(cluster.nodes, addresses))
        self.login = None  # A generator of LOGINS.
        self.is_logged_in = policy.password is None
        self.is_over = False  # The connection ends after the current response.

    async def respond(self, request):
        """Returns the response, which begins with the correlation id."""
        stream = io.BytesIO(request)
        key, version, correlation_id, _ = wire.REQUEST_HEADER.read(stream)
        if key == wire.APIS["api_versions"].key and version > 0:
            api, fields = wire.APIS["api_versions"], (Error.UNSUPPORTED_VERSION, [(key, 0, 0)])
        else:
            api = API_OF[key, version]
            if not self.is_logged_in and api.name not in BEFORE_LOGIN:
                raise ConnectionAbortedError
            fields = getattr(self, api.name)(*api.request.read(stream))
            if inspect.isawaitable(fields):
                fields = await fields
        return wire.INT32.write(correlation_id) + api.response.write(fields)

    def close(self):
        """Does nothing: transactions outlive their connection."""

    def _partition(self, place, right):
        self.policy.authorize("topic", place[0], right)
        return self.cluster.partition(place)

    def _topic(self, name, right):
        self.policy.authorize("topic", name, right)
        return self.cluster.topic(name)

    # Connecting

    def api_versions(self):
        return Error.NONE, ANNOUNCED

    def sasl_handshake(self, mechanism):
        if self.is_logged_in:
            return Error.ILLEGAL_SASL_STATE, []
        self.is_over = mechanism not in LOGINS
        if self.is_over:
            return Error.UNSUPPORTED_SASL_MECHANISM, list(LOGINS)
        self.login = LOGINS[mechanism](self.policy.password)
        next(self.login)
        return Error.NONE, list(LOGINS)

    def sasl_authenticate(self, message):
        try:
            return Error.NONE, None, self.login.send(message.decode()).encode()
        except StopIteration as end:
            if end.value is not None:
                self.is_logged_in = True
                return Error.NONE, None, end.value.encode()
        self.is_over = True
        return Error.SASL_AUTHENTICATION_FAILED, "Authentication failed: wrong password", b""

    def metadata(self, names, _may_create):
        live = self.cluster.live(self.cluster.nodes)

        def partitions(name):
            topic = self._topic(name, "describe")
            return [(Error.NONE, index, live[0], topic.replicas, self.cluster.live(topic.replicas))
                    for index in range(len(topic.partitions))]

        topics = []
        for name in self.cluster.topics if names is None else names:
            error, rows = attempt(partitions, name, otherwise=[])
            if not error or names is not None:
                topics.append((error, name, False, rows))
        brokers = [(node, *self.addresses[node], None) for node in live]
        return 0, brokers, "stand-in", live[0], topics

    def find_coordinator(self, name, is_transactional_id):
        kind = "transactional_id" if is_transactional_id else "group"
        if error := error_of(self.policy.authorize, kind, name, "describe"):
            return 0, error, None, -1, "", -1
        node = self.cluster.live(self.cluster.nodes)[0]
        return 0, Error.NONE, None, node, *self.addresses[node]

    # Writing

    def produce(self, transactional_id, acks, _timeout_ms, batches):
        def write(place, batch):
            self.policy.authorize("transactional_id", transactional_id, "write")
            self.policy.authorize("topic", place[0], "write")
            check(acks in (-1, 1) or not self.cluster.checks_acks, Error.INVALID_REQUIRED_ACKS)
            return self.cluster.write(place, batch, transactional_id)

        assert acks != 0, "the stand-in responds to every request"
        return {place: (*attempt(write, place, batch, otherwise=-1), -1)
                for place, (batch,) in batches.items()}, 0

    def init_producer_id(self, transactional_id, timeout_ms, own_epoch=-1):
        def init():
            if transactional_id is not None:
                self.policy.authorize("transactional_id", transactional_id, "write")
                self.policy.admit_to_coordinator()
            return self.cluster.init_producer(transactional_id, timeout_ms, own_epoch)

        error, (producer_id, epoch) = attempt(init, otherwise=(-1, -1))
        return 0, error, producer_id, epoch

    def init_producer_id_3(self, _header_tags, transactional_id, timeout_ms, _id, own_epoch, _tags):
        """Lets a producer raise its own epoch after an error, as Kafka does since 2.5."""
        return 0, *self.init_producer_id(transactional_id, timeout_ms, own_epoch), 0

    def add_partitions_to_txn(self, transactional_id, producer_id, epoch, places):
        errors = {place: error_of(self._partition, place, "write") for place in places}

        def add():
            self.policy.admit_to_coordinator()
            self.cluster.add_to_transaction(transactional_id, producer_id, epoch, places)

        error = error_of(self.policy.authorize, "transactional_id", transactional_id, "write")
        if not error and any(errors.values()):
            return 0, {place: (errors[place] or Error.OPERATION_NOT_ATTEMPTED,) for place in places}
        return 0, dict.fromkeys(places, (error or error_of(add),))

    def end_txn(self, transactional_id, producer_id, epoch, commits):
        def end():
            self.policy.authorize("transactional_id", transactional_id, "write")
            self.policy.admit_to_coordinator()
            self.cluster.end_transaction(transactional_id, producer_id, epoch, bool(commits))

        return 0, error_of(end)

    # Reading

    async def fetch(self, _replica, max_wait_ms, min_bytes, max_bytes, committed_only, wanted):
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(max_wait_ms / 1000):
                while True:
                    results, size = self._read(wanted, committed_only, max_bytes)
                    if size >= min_bytes or any(error for error, *_ in results.values()):
                        break
                    await self.cluster.changed.wait()
        return 0, results

    def _read(self, wanted, committed_only, max_bytes):
        """Returns the result for each partition, and the size of all batches. The first batch of a
        response may exceed the limits."""
        results, size = {}, 0
        for place, (offset, partition_max_bytes) in wanted.items():
            try:
                partition = self._partition(place, "read")
                data, aborted = partition.read(
                    offset, committed_only, min(partition_max_bytes, max_bytes - size), size == 0)
            except Refusal as refusal:
                results[place] = refusal.error, -1, -1, None, b""
                continue
            results[place] = Error.NONE, partition.end, partition.readable_end(True), aborted, data
            size += len(data)
        return results, size

    def list_offsets(self, _replica, committed_only, wanted):
        def find(place, time_ms):
            return self._partition(place, "describe").find(time_ms, committed_only)

        results = {}
        for place, (time_ms,) in wanted.items():
            error, time_and_offset = attempt(find, place, time_ms, otherwise=(-1, -1))
            results[place] = error, *time_and_offset
        return 0, results

    def offset_commit(self, group, _generation, _member, _retention_ms, offsets):
        def commit(place):
            self.policy.authorize("group", group, "read")
            self._partition(place, "read")
            self.cluster.topic(place[0]).group_offsets[group, place[1]] = offsets[place]

        return 0, {place: (error_of(commit, place),) for place in offsets}

    def offset_fetch(self, group, places):
        def committed(name, index):
            error = error_of(self.policy.authorize, "topic", name, "describe")
            if error or name not in self.cluster.topics:
                return -1, "", error
            return *self.cluster.topic(name).group_offsets.get((group, index), (-1, "")), error

        if error := error_of(self.policy.authorize, "group", group, "describe"):
            return 0, {}, error
        return 0, {place: committed(*place) for place in places}, Error.NONE

    # Administration

    def create_topics(self, topics, _timeout_ms, validate_only):
        def create(name, partitions, replicas, _assignments, configs):
            self.policy.authorize("topic", name, "create")
            self.cluster.create_topic(name, 1 if partitions == -1 else partitions, dict(configs),
                                      validate_only, max(replicas, 1))

        return 0, [(topic[0], error_of(create, *topic), None) for topic in topics]

    def delete_topics(self, names, _timeout_ms):
        return 0, [(name, error_of(self.cluster.delete_topic, name)) for name in names]

    def create_partitions(self, topics, _timeout_ms, _validate_only):
        return 0, [(name, error_of(self.cluster.grow_topic, name, total), None)
                   for name, total, _assignments in topics]

    def delete_records(self, offsets, _timeout_ms):
        def delete(place, offset):
            self.cluster.partition(place).delete_before(offset)

        return 0, {place: (offset, error_of(delete, place, offset))
                   for place, (offset,) in offsets.items()}

    def describe_configs(self, resources, _with_synonyms):
        def configs(name):
            stated = self._topic(name, "describe_configs").configs
            return [(key, value, False, STATED_CONFIG if key in stated else DEFAULT_CONFIG,
                     False, []) for key, value in (DEFAULT_CONFIGS | stated).items()]

        results = []
        for kind, name, _keys in resources:
            assert kind == wire.TOPIC_RESOURCE, "the stand-in has configs only for topics"
            error, rows = attempt(configs, name, otherwise=[])
            results.append((error, None, kind, name, rows))
        return 0, results
