#include "storage/state/rows.hpp"

#include "base/utf8.hpp"
#include "mqtt/topic/name.hpp"
#include "storage/journal/wire_fields.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace tandemq {
namespace {

// The Message itself, its reference count, and what malloc rounds up, measured with jemalloc.
constexpr std::uint64_t kAroundBody = 256;

std::size_t varint_size(std::uint64_t value) {
  return static_cast<std::size_t>(64 - std::countl_zero(value | 1U) + 6) / 7;
}

// Reads the fields after a delivery's message id, and fails the reader if they are inconsistent.
DeliveryEntry read_delivery(std::uint64_t sequence, MessageId message, Reader& fields) {
  DeliveryEntry delivery;
  delivery.has_row = true;
  delivery.sequence = sequence;
  delivery.share = fields.varint();
  delivery.packet_id = read_u16(fields);
  delivery.qos = read_qos(fields, fields.u8());
  const std::uint8_t phase = fields.u8();
  delivery.phase = static_cast<DeliveryPhase>(phase);
  const std::uint8_t retain = fields.u8();
  delivery.retain = retain == 1;
  if (fields.size() > 0) {
    SubscriptionIds ids;
    while (fields.size() > 0) ids.push_back(read_u32(fields));
    if (!are_usable_identifiers(ids)) fields.fail();
    delivery.subscription_ids = std::make_unique<const SubscriptionIds>(std::move(ids));
  }

  const bool released = delivery.phase == DeliveryPhase::released;
  const bool queued = delivery.phase == DeliveryPhase::queued;
  const bool fits = phase <= 2 && retain <= 1 && released == (message == MessageId::none) &&
                    queued == (delivery.packet_id == 0);
  if (!fits) fields.fail();
  return delivery;
}

// Reads the deliveries that continue a run, appends them, and returns their number. `first` is the
// encoding of the run's first delivery, and `id` the message id within it. Only the id, the QoS and
// the first byte of the sequence may differ, so comparing words replaces most of the decoding.
std::size_t read_rest_of_run(ByteView first, ByteView id, Reader& block,
                             std::vector<RunDelivery>& deliveries) {
  using swar::word_at;
  constexpr std::size_t kWord = sizeof(std::uint64_t);
  constexpr std::size_t kIdBytesMax = 9;  // A tenth byte could overflow.
  std::array<char, 3 * kWord> equal_bits;
  const std::size_t size = first.size();
  if (size < kWord || size > equal_bits.size() || id.size() > kIdBytesMax) return 0;
  const auto id_at = static_cast<std::size_t>(id.data() - first.data());
  Reader after_id(first.substr(id_at + id.size()));
  after_id.varint();  // The share.
  after_id.varint();  // The packet id.
  const std::size_t qos_at = size - after_id.size();
  equal_bits.fill('\xFF');
  equal_bits[0] = '\xC0';                              // The sequence stays within its block.
  std::fill_n(&equal_bits[id_at], id.size(), '\x80');  // The id has the same length.
  equal_bits[qos_at] = 0;

  std::size_t count = 0;
  for (ByteView next = Reader(block).remaining(); next.size() >= size; next.remove_prefix(size)) {
    const auto differs = [&](std::size_t at) {
      return ((word_at(&next[at]) ^ word_at(&first[at])) & word_at(&equal_bits[at])) != 0;
    };
    if (differs(0) || differs(size - kWord) || (size > 2 * kWord && differs(kWord)) ||
        next[0] - first[0] != static_cast<int>(count) + 1)
      break;
    std::uint64_t message = 0;
    for (const char* byte = &next[id_at + id.size()]; byte != &next[id_at];)
      message = message << 7U | (static_cast<std::uint8_t>(*--byte) & 0x7FU);
    const auto qos = static_cast<mqtt::QoS>(next[qos_at]);
    if (message == 0 || qos > mqtt::QoS::exactly_once) break;
    deliveries.emplace_back() = {static_cast<MessageId>(message), qos};
    ++count;
  }
  block.bytes(count * size);
  return count;
}

}  // namespace

std::string session_key(SessionId id) {
  std::string key;
  Writer(key).u32(index(id));
  return key;
}

std::string subscription_key(SessionId id, ByteView filter) {
  std::string key = session_key(id);
  key.append(filter);
  return key;
}

std::string queue_key(SessionId id, std::uint64_t block) {
  std::string key = session_key(id);
  Writer(key).u64(block);
  return key;
}

std::uint64_t body_cost(const StoredMessage& message) {
  return message.size + kAroundBody;
}

// The topic is empty only in the placeholder for an imported delivery that is released already.
bool is_usable_topic(std::string_view topic) {
  return topic.size() <= UINT16_MAX;
}

bool is_usable_will(const WillSet& will) {
  return will.client_id.size() <= UINT16_MAX && !will.message->topic.empty() &&
         is_usable_topic(will.message->topic);
}

// An overlong filter passes here; broker/clients/resume_state.cpp removes it.
bool is_usable_subscription(std::string_view filter, std::uint32_t identifier) {
  return !filter.empty() && (!is_shared(filter) || split_shared(filter)) &&
         identifier <= kVariableU32Max;
}

bool are_usable_identifiers(const SubscriptionIds& identifiers) {
  return std::ranges::all_of(identifiers, [](std::uint32_t id) { return id <= kVariableU32Max; });
}

std::string session_fields(const Session& session) {
  std::string fields;
  Writer writer(fields);
  writer.varint_bytes(session.client_id);
  writer.varint_bytes(session.user_name);
  writer.varint(session.expiry_s);
  write_instant(writer, session.opened_at);
  write_instant(writer, session.suspended_at);
  writer.varint(session.incoming.size());
  for (const IncomingPublish& one : session.incoming) writer.u16(one.packet_id);
  for (const IncomingPublish& one : session.incoming) writer.u32(one.digest);
  return fields;
}

std::unique_ptr<Session> read_session_fields(ByteView key, Reader& fields) {
  Reader id(key);
  auto session = std::make_unique<Session>();
  session->id = static_cast<SessionId>(id.u32());
  session->persistent = true;
  session->client_id = fields.varint_bytes();
  session->bridge = is_bridge_or_sink(session->client_id);
  session->user_name = fields.varint_bytes();
  session->expiry_s = read_u32(fields);
  session->opened_at = read_instant(fields);
  session->suspended_at = read_instant(fields);
  const std::uint64_t count = fields.varint();
  if (count > fields.size()) fields.fail();
  for (std::uint64_t i = 0; fields.ok() && i < count; ++i)
    session->incoming.push_back({fields.u16(), kNoDigest});
  for (IncomingPublish& one : session->incoming) one.digest = fields.u32();
  const bool sorted = std::ranges::is_sorted(session->incoming, {}, &IncomingPublish::packet_id);
  if (!id.done() || !fields.done() || session->id == SessionId::none || !sorted) return nullptr;
  return session;
}

void write_delivery(StagedWriter& block, const Delivery& delivery) {
  constexpr std::size_t kSingleBytes = 3;  // The QoS, the phase and the retain flag.
  std::size_t size = varint_size(number(delivery.message_id())) + varint_size(delivery.share) +
                     varint_size(delivery.packet_id) + kSingleBytes;
  if (delivery.subscription_ids)
    for (const std::uint32_t id : *delivery.subscription_ids) size += varint_size(id);
  block.varint(delivery.sequence);
  block.varint(size);
  block.varint(number(delivery.message_id()));
  block.varint(delivery.share);
  block.varint(delivery.packet_id);
  block.u8(static_cast<std::uint8_t>(delivery.qos));
  block.u8(static_cast<std::uint8_t>(delivery.phase));
  block.u8(delivery.retain ? 1 : 0);
  if (delivery.subscription_ids)
    for (const std::uint32_t id : *delivery.subscription_ids) block.varint(id);
}

DeliveryEntry DeliveryRun::delivery(std::size_t i, mqtt::QoS qos) const {
  DeliveryEntry entry{DeliveryFields(first), nullptr, nullptr, nullptr};
  entry.sequence += i;
  entry.qos = qos;
  if (first.subscription_ids)
    entry.subscription_ids = std::make_unique<const SubscriptionIds>(*first.subscription_ids);
  return entry;
}

// Flattened, because a start reads millions of deliveries.
[[gnu::flatten]] Result<QueueRow> read_queue_row(ByteView key, ByteView value) {
  const TRY(opened, open_row(Table::queue, key, value));
  Reader key_fields(key);
  QueueRow row;
  row.session = static_cast<SessionId>(key_fields.u32());
  const std::uint64_t place = key_fields.u64();
  bool fits = key_fields.done();
  Reader block(*opened);
  row.deliveries.reserve(first_sequence(1));
  while (fits && !block.done()) {
    const ByteView unread = Reader(block).remaining();
    const std::uint64_t sequence = block.varint();
    const ByteView all_fields = block.varint_bytes();
    Reader fields(all_fields);
    const auto message = static_cast<MessageId>(fields.varint());
    const ByteView id = all_fields.substr(0, all_fields.size() - fields.size());
    DeliveryRun& run = row.runs.emplace_back(DeliveryRun{read_delivery(sequence, message, fields)});
    row.deliveries.push_back({message, run.first.qos});
    fits = block.ok() && fields.done() && block_of(sequence) == place;
    if (!fits || run.first.phase != DeliveryPhase::queued) continue;
    const ByteView encoded = unread.substr(0, unread.size() - block.size());
    run.size += read_rest_of_run(encoded, id, block, row.deliveries);
  }
  if (!fits) return failure("the fields are inconsistent");
  return row;
}

}  // namespace tandemq
