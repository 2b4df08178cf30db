// Encodes and decodes the keys and fields of the rows for sessions, subscriptions and queues.
// storage/state/tables.hpp describes the layout. Pure.
#pragma once

#include "mqtt/topic/subscription.hpp"
#include "storage/state/session.hpp"
#include "storage/state/tables.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

std::string session_key(SessionId id);
std::string subscription_key(SessionId id, ByteView filter);
std::string queue_key(SessionId id, std::uint64_t block);
// Returns the block of a session's queue that contains this delivery. Blocks of 64 are large enough
// to need few rows, and small enough to rewrite when one delivery is removed.
constexpr std::uint64_t block_of(std::uint64_t sequence) {
  return sequence >> 6U;
}
constexpr std::uint64_t first_sequence(std::uint64_t block) {
  return block << 6U;
}

// Returns the bytes of memory that are charged for a body, including overhead.
std::uint64_t body_cost(const StoredMessage& message);

// Return whether the broker can index the value and put it into packets. A checksum does not prove
// that, so rows and mutations that come from files or from the other node are checked.
bool is_usable_topic(std::string_view topic);
bool is_usable_will(const WillSet& will);
bool is_usable_subscription(std::string_view filter, std::uint32_t identifier);
bool are_usable_identifiers(const SubscriptionIds& identifiers);

std::string session_fields(const Session& session);
// Decodes a session's row. Returns null if the key or the fields are malformed.
std::unique_ptr<Session> read_session_fields(ByteView key, Reader& fields);

// A run is a series of deliveries with consecutive sequences that differ only in their message and
// QoS. A row of a long queue is usually a single run.
struct DeliveryRun {
  DeliveryEntry first;  // Without a reference to its message.
  std::size_t size = 1;

  // Returns delivery `i` of the run, which has this QoS.
  [[nodiscard]] DeliveryEntry delivery(std::size_t i, mqtt::QoS qos) const;
};
struct QueueRow {
  SessionId session{};
  std::vector<DeliveryRun> runs;
  std::vector<RunDelivery> deliveries;  // Those of all runs, in order.
};
void write_delivery(StagedWriter& block, const Delivery& delivery);
Result<QueueRow> read_queue_row(ByteView key, ByteView value);

}  // namespace tandemq
