#include "storage/state/rows.hpp"

#include "mqtt/topic/name.hpp"
#include "storage/journal/wire_fields.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace tandemq {
namespace {

// The Message itself, its reference count, and what malloc rounds up, measured with jemalloc.
constexpr std::uint64_t kAroundBody = 256;

// The fields after the message id in most deliveries: no share, no packet id, QoS 1, queued, and
// no retain flag.
constexpr ByteView kUsualFields{"\0\0\1\0\0", 5};
static_assert(static_cast<int>(DeliveryPhase::queued) == 0);

std::size_t varint_size(std::uint64_t value) {
  return static_cast<std::size_t>(64 - std::countl_zero(value | 1U) + 6) / 7;
}

// Reads one delivery, and fails the reader if its fields are inconsistent.
void read_delivery(std::uint64_t sequence, Reader& fields, RowDelivery& row) {
  row.delivery.has_row = true;
  row.delivery.sequence = sequence;
  row.message = static_cast<MessageId>(fields.varint());
  if (Reader(fields).remaining() == kUsualFields && row.message != MessageId::none) {
    row.delivery.qos = mqtt::QoS::at_least_once;
    fields.remaining();
    return;
  }
  row.delivery.share = fields.varint();
  row.delivery.packet_id = read_u16(fields);
  row.delivery.qos = read_qos(fields, fields.u8());
  const std::uint8_t phase = fields.u8();
  row.delivery.phase = static_cast<DeliveryPhase>(phase);
  const std::uint8_t retain = fields.u8();
  row.delivery.retain = retain == 1;
  if (fields.size() > 0) {
    SubscriptionIds ids;
    while (fields.size() > 0) ids.push_back(read_u32(fields));
    if (!are_usable_identifiers(ids)) fields.fail();
    row.delivery.subscription_ids = std::make_unique<const SubscriptionIds>(std::move(ids));
  }

  const bool released = row.delivery.phase == DeliveryPhase::released;
  const bool queued = row.delivery.phase == DeliveryPhase::queued;
  const bool fits = phase <= 2 && retain <= 1 && released == (row.message == MessageId::none) &&
                    queued == (row.delivery.packet_id == 0);
  if (!fits) fields.fail();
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
    const std::uint64_t sequence = block.varint();
    Reader fields(block.varint_bytes());
    read_delivery(sequence, fields, row.deliveries.emplace_back());
    fits = block.ok() && fields.done() && block_of(sequence) == place;
  }
  if (!fits) return failure("the fields are inconsistent");
  return row;
}

}  // namespace tandemq
