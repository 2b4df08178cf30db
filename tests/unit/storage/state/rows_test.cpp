#include "storage/state/rows.hpp"

#include "storage/journal/wire_fields.hpp"
#include <initializer_list>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using mqtt::QoS;

namespace {

Session ann() {
  Session session;
  session.id = static_cast<SessionId>(7);
  session.persistent = true;
  session.expiry_s = kNeverExpires;
  session.client_id = "ann";
  session.user_name = "user";
  session.opened_at = Instant{11};
  session.suspended_at = Instant{12};
  session.incoming = {{3, 1}, {9, kNoDigest}, {65'535, UINT32_MAX}};
  return session;
}

std::unique_ptr<Session> read_session(const std::string& key, ByteView fields) {
  Reader reader(fields);
  return read_session_fields(key, reader);
}

struct DecodedDelivery {
  MessageId message{};
  std::uint64_t sequence = 0;
  std::uint64_t share = 0;
  std::uint16_t packet_id = 0;
  QoS qos{};
  DeliveryPhase phase{};
  bool retain = false;
  SubscriptionIds identifiers;

  bool operator==(const DecodedDelivery&) const = default;
};

DecodedDelivery decoded(const DeliveryEntry& delivery, MessageId message) {
  return {
      message,         delivery.sequence,
      delivery.share,  delivery.packet_id,
      delivery.qos,    delivery.phase,
      delivery.retain, delivery.subscription_ids ? *delivery.subscription_ids : SubscriptionIds()};
}

// Returns nothing if the row is refused.
std::optional<std::vector<DecodedDelivery>> read_deliveries(ByteView fields, std::uint64_t block) {
  const std::string key = queue_key(SessionId{7}, block);
  const auto row = read_queue_row(key, seal_row(Table::queue, key, fields));
  if (!row) return std::nullopt;
  CHECK(row->session == SessionId{7});
  std::vector<DecodedDelivery> deliveries;
  for (const DeliveryRun& run : row->runs)
    for (std::size_t i = 0; i < run.size; ++i) {
      const auto [message, qos] = row->deliveries.at(deliveries.size());
      deliveries.push_back(decoded(run.delivery(i, qos), message));
    }
  CHECK(deliveries.size() == row->deliveries.size());
  return deliveries;
}

// Decodes the row of one delivery; returns nothing if it does not fit.
std::optional<DecodedDelivery> read_delivery(std::uint64_t sequence, ByteView fields,
                                             std::uint64_t block) {
  std::string row;
  Writer writer(row);
  writer.varint(sequence);
  writer.varint_bytes(fields);
  const auto read = read_deliveries(row, block);
  if (!read) return std::nullopt;
  REQUIRE(read->size() == 1);
  return read->front();
}

// Does the same as read_deliveries(), but with a row for each delivery, so that there is no run.
std::optional<std::vector<DecodedDelivery>> read_singly(ByteView fields, std::uint64_t block) {
  std::vector<DecodedDelivery> deliveries;
  for (Reader row(fields); !row.done();) {
    const std::uint64_t sequence = row.varint();
    const auto delivery = read_delivery(sequence, row.varint_bytes(), block);
    if (!delivery) return std::nullopt;
    deliveries.push_back(*delivery);
  }
  return deliveries;
}

// Returns the fields of a row with `count` deliveries that differ only in their message and QoS.
std::string fields_of_run(Delivery delivery, std::uint64_t count) {
  std::string fields;
  Writer writer(fields);
  StagedWriter staged(writer);
  for (; count > 0; --count, ++delivery.sequence) {
    write_delivery(staged, delivery);
    delivery.summary.id = MessageId{number(delivery.message_id()) + 1 + count % 3};
    delivery.qos = static_cast<QoS>(count % 3);
  }
  staged.flush();
  return fields;
}

std::string fields_of(std::uint64_t message, std::uint64_t packet_id, std::uint8_t qos,
                      std::uint8_t phase, std::uint8_t retain = 0) {
  std::string fields;
  Writer writer(fields);
  writer.varint(message);
  writer.varint(0);
  writer.varint(packet_id);
  writer.u8(qos);
  writer.u8(phase);
  writer.u8(retain);
  return fields;
}

}  // namespace

TEST_CASE("a session comes back from its fields as it was") {
  const Session session = ann();
  const auto read = read_session(session_key(session.id), session_fields(session));
  REQUIRE(read);
  CHECK(read->id == session.id);
  CHECK(read->persistent);
  CHECK(read->expiry_s == session.expiry_s);
  CHECK(read->client_id == "ann");
  CHECK(read->user_name == "user");
  CHECK(read->opened_at == session.opened_at);
  CHECK(read->suspended_at == session.suspended_at);
  CHECK(read->incoming == session.incoming);
}

TEST_CASE("a session that is connected is so in its row") {
  Session session = ann();
  session.suspended_at = Instant::never();
  const auto read = read_session(session_key(session.id), session_fields(session));
  REQUIRE(read);
  CHECK(read->connected());
}

TEST_CASE("fields that are no session's are refused") {
  const std::string key = session_key(SessionId{7});
  const std::string fields = session_fields(ann());
  for (std::size_t size = 0; size < fields.size(); ++size)
    CHECK_FALSE(read_session(key, ByteView(fields).substr(0, size)));
  CHECK_FALSE(read_session(key, fields + "x"));
  CHECK_FALSE(read_session(key + "x", fields));
  CHECK_FALSE(read_session("", fields));
  CHECK_FALSE(read_session(session_key(SessionId::none), fields));
  Session session = ann();
  session.incoming = {{9, 1}, {3, 1}};
  CHECK_FALSE(read_session(key, session_fields(session)));
}

TEST_CASE("deliveries come back from the row of their block, in each phase") {
  StoredMessage message;
  message.id = static_cast<MessageId>(1'000);
  const std::uint64_t block = 0x1'0000'0002;
  std::string fields;
  Writer writer(fields);
  std::vector<DeliveryEntry> deliveries;
  for (const DeliveryPhase phase :
       {DeliveryPhase::released, DeliveryPhase::sent, DeliveryPhase::queued}) {
    DeliveryEntry& delivery = deliveries.emplace_back();
    const bool queued = phase == DeliveryPhase::queued;
    const bool released = phase == DeliveryPhase::released;
    delivery.stored = released ? nullptr : &message;
    delivery.sequence = first_sequence(block) + 20 * deliveries.size();
    delivery.share = 0xFFFFFFFFFFFFFFFF;
    delivery.qos = QoS::exactly_once;
    delivery.phase = phase;
    delivery.packet_id = queued ? std::uint16_t{0} : std::uint16_t{65'535};
    delivery.retain = queued;
    if (!released)
      delivery.subscription_ids = std::make_unique<const SubscriptionIds>(SubscriptionIds{1, 300});
    StagedWriter staged(writer);
    write_delivery(staged, delivery.view());
  }
  std::vector<DecodedDelivery> expected;
  for (const DeliveryEntry& delivery : deliveries)
    expected.push_back(decoded(delivery, delivery.view().message_id()));
  CHECK(read_deliveries(fields, block) == expected);
  CHECK_FALSE(read_deliveries(fields, block + 1).has_value());
}

TEST_CASE("a run decodes like its single deliveries, also with any one bit changed") {
  std::mt19937_64 random(1);  // NOLINT(cert-msc51-cpp): each run is the same.
  const auto any_length = [&random] { return random() >> (random() % 64); };
  for (int round = 0; round < 60; ++round) {
    CAPTURE(round);
    const SubscriptionIds identifiers(1 + random() % 3, static_cast<std::uint32_t>(random() % 300));
    Delivery first;
    first.qos = static_cast<QoS>(random() % 3);
    first.share = random() % 4 == 0 ? any_length() : 0;
    if (random() % 4 == 0) first.subscription_ids = &identifiers;
    // Some runs reach the end of their block, and in some the ids become a byte longer.
    const std::uint64_t block = block_of(any_length());
    first.sequence =
        first_sequence(block) + (random() % 2 == 0 ? 61 + random() % 2 : random() % 60);
    first.summary.id =
        MessageId{random() % 2 == 0 ? 1 + any_length() / 2 : (128ULL << 7 * (random() % 9)) - 3};
    std::string fields = fields_of_run(first, 3);
    REQUIRE(read_deliveries(fields, block) == read_singly(fields, block));
    for (std::size_t bit = 0; bit < 8 * fields.size(); ++bit) {
      std::string changed = fields;
      changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
      if (read_deliveries(changed, block) != read_singly(changed, block)) FAIL("bit ", bit);
    }
  }
}

TEST_CASE("the usual row of a long queue is one run") {
  const SubscriptionIds identifiers = {5};
  Delivery first;
  first.qos = QoS::at_least_once;
  first.sequence = first_sequence(100'000);
  first.summary.id = MessageId{10'000'000};
  SUBCASE("without a Subscription Identifier") {}
  SUBCASE("with one") {
    first.subscription_ids = &identifiers;
  }
  const std::string key = queue_key(SessionId{7}, 100'000);
  const auto row = read_queue_row(key, seal_row(Table::queue, key, fields_of_run(first, 64)));
  REQUIRE(row.has_value());
  REQUIRE(row->runs.size() == 1);
  CHECK(row->runs[0].size == 64);
}

TEST_CASE("fields that do not fit each other are no delivery") {
  CHECK(read_delivery(1, fields_of(1, 0, 1, 0), 0).has_value());
  CHECK(read_delivery(1, fields_of(1, 5, 1, 1), 0).has_value());
  CHECK(read_delivery(1, fields_of(0, 5, 2, 2), 0).has_value());
  CHECK_FALSE(read_delivery(1, fields_of(1, 0, 1, 0), 1).has_value());  // Of another block.
  struct Misfit {
    std::string fields;
    const char* why;
  };
  for (const Misfit& misfit :
       std::initializer_list<Misfit>{{fields_of(1, 5, 1, 0), "what waits has no packet id"},
                                     {fields_of(1, 0, 1, 1), "what was sent has one"},
                                     {fields_of(1, 5, 2, 2), "what was released has no message"},
                                     {fields_of(0, 0, 1, 0), "what waits has one"},
                                     {fields_of(1, 70'000, 1, 1), "a packet id has 16 bits"},
                                     {fields_of(1, 5, 3, 1), "there is no QoS 3"},
                                     {fields_of(1, 5, 1, 3), "there is no such phase"},
                                     {fields_of(1, 5, 1, 1, 2), "a flag is 0 or 1"},
                                     {fields_of(1, 5, 1, 1).substr(0, 4), "cut short"},
                                     {fields_of(1, 5, 1, 1) + "\x80", "an identifier cut short"}}) {
    INFO(misfit.why);
    CHECK_FALSE(read_delivery(1, misfit.fields, 0).has_value());
  }
  for (const std::string& key : {queue_key(SessionId{7}, 0) + "x", session_key(SessionId{7})})
    CHECK_FALSE(read_queue_row(key, seal_row(Table::queue, key, "")).has_value());
}

TEST_CASE("the queue of a session is one range of keys, oldest first") {
  const std::string end = session_key(SessionId{8});
  std::string before = session_key(SessionId{7});
  for (const std::uint64_t block : std::initializer_list<std::uint64_t>{
           0, 1, 255, 256, 65'536, 0xFFFFFFFF, 0x100000000, 0xFFFFFFFFFFFFFFFF}) {
    const std::string key = queue_key(SessionId{7}, block);
    CHECK(before < key);
    CHECK(key < end);
    before = key;
  }
  CHECK(session_key(SessionId{255}) < session_key(SessionId{256}));
  CHECK(subscription_key(SessionId{7}, "\xFF") < end);
}

TEST_CASE("a body costs more than its bytes") {
  StoredMessage message;
  message.size = 1'000;
  CHECK(body_cost(message) > 1'000);
  CHECK(body_cost(message) < 2'000);
}
