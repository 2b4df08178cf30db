"""The part of Kafka's wire protocol that the stand-in speaks: one old version of most requests.

Each type has read(stream), and write(value), which returns bytes."""

import collections
import enum
import io
import struct
import time


class Error(enum.IntEnum):
    NONE = 0
    OFFSET_OUT_OF_RANGE = 1
    UNKNOWN_TOPIC_OR_PARTITION = 3
    MESSAGE_TOO_LARGE = 10
    INVALID_TOPIC = 17
    NOT_ENOUGH_REPLICAS = 19
    INVALID_REQUIRED_ACKS = 21
    TOPIC_AUTHORIZATION_FAILED = 29
    GROUP_AUTHORIZATION_FAILED = 30
    INVALID_TIMESTAMP = 32
    UNSUPPORTED_SASL_MECHANISM = 33
    ILLEGAL_SASL_STATE = 34
    UNSUPPORTED_VERSION = 35
    TOPIC_ALREADY_EXISTS = 36
    INVALID_PARTITIONS = 37
    INVALID_REPLICATION_FACTOR = 38
    OUT_OF_ORDER_SEQUENCE_NUMBER = 45
    INVALID_PRODUCER_EPOCH = 47
    INVALID_TXN_STATE = 48
    INVALID_PRODUCER_ID_MAPPING = 49
    INVALID_TRANSACTION_TIMEOUT = 50
    CONCURRENT_TRANSACTIONS = 51
    TRANSACTIONAL_ID_AUTHORIZATION_FAILED = 53
    OPERATION_NOT_ATTEMPTED = 55
    SASL_AUTHENTICATION_FAILED = 58
    INVALID_RECORD = 87


class Refusal(Exception):
    """Ends a request, or its part for one topic or partition, with an error code."""

    def __init__(self, error):
        super().__init__(error)
        self.error = error


class Integer:
    def __init__(self, letter):
        self.format = struct.Struct(">" + letter)

    def read(self, stream):
        return self.format.unpack(stream.read(self.format.size))[0]

    def write(self, value):
        return self.format.pack(value)


class Varint:
    """An integer in groups of seven bits. The lowest bit is the sign if `is_signed`; otherwise the
    value is a length, and is stored plus one."""

    def __init__(self, is_signed):
        self.is_signed = is_signed

    def read(self, stream):
        value = shift = 0
        while (byte := stream.read(1)[0]) & 0x80:
            value |= (byte & 0x7f) << shift
            shift += 7
        value |= byte << shift
        return (value >> 1) ^ -(value & 1) if self.is_signed else value - 1

    def write(self, value):
        value = (value << 1) ^ (value >> 63) if self.is_signed else value + 1
        data = bytearray()
        while value >= 0x80:
            data.append(value & 0x7f | 0x80)
            value >>= 7
        return bytes([*data, value])


class Bytes:
    """Bytes behind their length, which is -1 for None."""

    def __init__(self, length):
        self.length = length

    def read(self, stream):
        size = self.length.read(stream)
        return None if size < 0 else stream.read(size)

    def write(self, value):
        return self.length.write(-1) if value is None else self.length.write(len(value)) + value


class String(Bytes):
    def read(self, stream):
        data = super().read(stream)
        return None if data is None else data.decode()

    def write(self, value):
        return super().write(None if value is None else value.encode())


class Fields:
    """A tuple."""

    def __init__(self, *types):
        self.types = types

    def read(self, stream):
        return tuple(field_type.read(stream) for field_type in self.types)

    def write(self, values):
        return b"".join(field.write(value) for field, value in zip(self.types, values, strict=True))


class Array:
    """A list or None. An item is a tuple if there are several types."""

    def __init__(self, *types):
        self.item = types[0] if len(types) == 1 else Fields(*types)

    def read(self, stream):
        count = INT32.read(stream)
        return None if count < 0 else [self.item.read(stream) for _ in range(count)]

    def write(self, items):
        if items is None:
            return INT32.write(-1)
        return INT32.write(len(items)) + b"".join(map(self.item.write, items))


class ByPartition:
    """An array of topics with arrays of partitions, as a dict from (topic, index) to a tuple."""

    def __init__(self, *types):
        self.topics = Array(STRING, Array(Fields(INT32, *types)))

    def read(self, stream):
        return {(topic, row[0]): row[1:]
                for topic, rows in self.topics.read(stream) for row in rows}

    def write(self, partitions):
        topics = collections.defaultdict(list)
        for (topic, index), values in partitions.items():
            topics[topic].append((index, *values))
        return self.topics.write(topics.items())


INT8, INT16, INT32, INT64 = map(Integer, "bhiq")
VARINT = Varint(is_signed=True)
STRING, COMPACT_STRING = String(INT16), String(Varint(is_signed=False))
BYTES, VARBYTES = Bytes(INT32), Bytes(VARINT)
ERROR, THROTTLE, BOOLEAN = INT16, INT32, INT8
NO_TAGS = INT8  # An empty list of tagged fields is one zero byte.

REQUEST_HEADER = Fields(INT16, INT16, INT32, STRING)  # Key, version, correlation id, client id.

# The method of Session that has the name of a request gives the meaning of its fields.
Api = collections.namedtuple("Api", "name key versions request response")
APIS = {api.name: api for api in (
    Api("produce", 0, [3], Fields(STRING, INT16, INT32, ByPartition(BYTES)),
        Fields(ByPartition(ERROR, INT64, INT64), THROTTLE)),
    Api("fetch", 1, [4], Fields(INT32, INT32, INT32, INT32, BOOLEAN, ByPartition(INT64, INT32)),
        Fields(THROTTLE, ByPartition(ERROR, INT64, INT64, Array(INT64, INT64), BYTES))),
    Api("list_offsets", 2, [2], Fields(INT32, BOOLEAN, ByPartition(INT64)),
        Fields(THROTTLE, ByPartition(ERROR, INT64, INT64))),
    Api("metadata", 3, [4], Fields(Array(STRING), BOOLEAN),
        Fields(THROTTLE, Array(INT32, STRING, INT32, STRING), STRING, INT32,
               Array(ERROR, STRING, BOOLEAN,
                     Array(ERROR, INT32, INT32, Array(INT32), Array(INT32))))),
    Api("offset_commit", 8, [3], Fields(STRING, INT32, STRING, INT64, ByPartition(INT64, STRING)),
        Fields(THROTTLE, ByPartition(ERROR))),
    Api("offset_fetch", 9, [3], Fields(STRING, ByPartition()),
        Fields(THROTTLE, ByPartition(INT64, STRING, ERROR), ERROR)),
    Api("find_coordinator", 10, [1], Fields(STRING, BOOLEAN),
        Fields(THROTTLE, ERROR, STRING, INT32, STRING, INT32)),
    Api("sasl_handshake", 17, [1], Fields(STRING), Fields(ERROR, Array(STRING))),
    Api("api_versions", 18, [0], Fields(), Fields(ERROR, Array(INT16, INT16, INT16))),
    Api("create_topics", 19, [2, 3, 4],
        Fields(Array(STRING, INT32, INT16, Array(INT32, Array(INT32)), Array(STRING, STRING)),
               INT32, BOOLEAN),
        Fields(THROTTLE, Array(STRING, ERROR, STRING))),
    Api("delete_topics", 20, [1], Fields(Array(STRING), INT32),
        Fields(THROTTLE, Array(STRING, ERROR))),
    Api("delete_records", 21, [0], Fields(ByPartition(INT64), INT32),
        Fields(THROTTLE, ByPartition(INT64, ERROR))),
    Api("init_producer_id", 22, [0, 1], Fields(STRING, INT32),
        Fields(THROTTLE, ERROR, INT64, INT16)),
    Api("init_producer_id_3", 22, [3],
        Fields(NO_TAGS, COMPACT_STRING, INT32, INT64, INT16, NO_TAGS),
        Fields(NO_TAGS, THROTTLE, ERROR, INT64, INT16, NO_TAGS)),
    Api("add_partitions_to_txn", 24, [0], Fields(STRING, INT64, INT16, ByPartition()),
        Fields(THROTTLE, ByPartition(ERROR))),
    Api("end_txn", 26, [0], Fields(STRING, INT64, INT16, BOOLEAN), Fields(THROTTLE, ERROR)),
    Api("describe_configs", 32, [1], Fields(Array(INT8, STRING, Array(STRING)), BOOLEAN),
        Fields(THROTTLE, Array(ERROR, STRING, INT8, STRING,
                               Array(STRING, STRING, BOOLEAN, INT8, BOOLEAN,
                                     Array(STRING, STRING, INT8))))),
    Api("sasl_authenticate", 36, [0], Fields(BYTES), Fields(ERROR, STRING, BYTES)),
    Api("create_partitions", 37, [0],
        Fields(Array(STRING, INT32, Array(Array(INT32))), INT32, BOOLEAN),
        Fields(THROTTLE, Array(STRING, ERROR, STRING))),
)}

LATEST, EARLIEST = -1, -2  # In place of a time in ListOffsets.
TOPIC_RESOURCE = 2  # In DescribeConfigs.

BATCH_HEADER = struct.Struct(">qiibIhiqqqhii")
BatchHeader = collections.namedtuple(
    "BatchHeader", "offset size leader_epoch magic crc attributes last_delta first_time max_time "
                   "producer_id epoch sequence count")
COMPRESSED, TRANSACTIONAL, CONTROL = 0x07, 0x10, 0x20  # Masks of the attributes.
# Attributes, time and offset relative to the batch, key, value, number of headers.
RECORD = Fields(INT8, VARINT, VARINT, VARBYTES, VARBYTES, VARINT)


def header_of(batch):
    return BatchHeader._make(BATCH_HEADER.unpack_from(batch))


def records_of(batch):
    """Yields the offset, the time and the key of each record. A compressed batch counts as one
    record with an empty key."""
    header = header_of(batch)
    if header.attributes & COMPRESSED:
        yield header.offset, header.max_time, b""
        return
    stream = io.BytesIO(batch[BATCH_HEADER.size:])
    for _ in range(header.count):
        _, time_delta, offset_delta, key, *_ = RECORD.read(io.BytesIO(VARBYTES.read(stream)))
        yield header.offset + offset_delta, header.first_time + time_delta, key


def _crc32c_of_byte(crc):
    for _ in range(8):
        crc = (crc >> 1) ^ (0x82f63b78 if crc & 1 else 0)
    return crc


_CRC_TABLE = [_crc32c_of_byte(byte) for byte in range(256)]


def _crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc = _CRC_TABLE[(crc ^ byte) & 0xff] ^ (crc >> 8)
    return crc ^ 0xffffffff


def make_batch(key, value, producer_id, epoch, sequence, attributes=0):
    """Returns a batch with one record of the current time."""
    now = int(time.time() * 1000)
    checked = (struct.pack(">hiqqqhii", attributes, 0, now, now, producer_id, epoch, sequence, 1) +
               VARBYTES.write(RECORD.write((0, 0, 0, key, value, 0))))
    return INT64.write(0) + BYTES.write(struct.pack(">ibI", 0, 2, _crc32c(checked)) + checked)


def make_marker(producer_id, epoch, commits):
    """Returns the control batch that ends a transaction."""
    return make_batch(struct.pack(">hh", 0, commits), bytes(6), producer_id, epoch, -1,
                      TRANSACTIONAL | CONTROL)
