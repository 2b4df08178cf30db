// Long queues against a plain model. One State writes tables, evicts bodies and restarts. A second
// one only applies the mutations, and so never packs a message.
#include "storage/state/packed_queue.hpp"

#include "storage/journal/wire_fields.hpp"
#include "storage/recovery/recover.hpp"
#include "storage/state/rows.hpp"
#include "storage/store/bodies.hpp"
#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using tests::kAnn;

namespace {

struct Expected {
  Queued queued;
  MessageRef message;
};

bool is_same(const Delivery& delivery, const Expected& expected) {
  const Queued& queued = expected.queued;
  const SubscriptionIds ids =
      delivery.subscription_ids != nullptr ? *delivery.subscription_ids : SubscriptionIds();
  const MessageRef& body = delivery.message();
  return delivery.sequence == queued.sequence && delivery.message_id() == queued.message &&
         delivery.share == queued.share && delivery.qos == queued.qos &&
         delivery.retain == queued.retain && delivery.packet_id == queued.packet_id &&
         ids == queued.subscription_ids && delivery.expires_at() == expected.message->expires_at &&
         delivery.size() == expected.message->size() + sizeof(std::uint32_t) * ids.size() &&
         (body ? body->payload == expected.message->payload : delivery.on_disk());
}

class LongQueues {
 public:
  explicit LongQueues(std::uint32_t seed) : random_(seed) {
    for (std::uint32_t slot = 1; slot <= kSessions; ++slot) open(SessionId{slot});
  }

  void step() {
    const auto id = SessionId{1 + random_.below(kSessions)};
    const std::uint32_t choice = random_.below(40);
    const std::uint32_t count = 1 + random_.below(random_.once_in(3) ? 600 : 20);
    if (choice < 12) return publish(count);
    if (choice < 17) return send(id, count / 2);
    if (choice < 22) return discard(id, count);
    if (choice < 24) return hand_over(id, count);
    if (choice < 26) return expire(id);
    if (choice < 29) return read_back(id);
    if (choice < 36) return write_tables();
    if (choice < 38) return restart();
    if (choice == 38) return apply(TermStart{{++term_, 1}, term_});  // Message ids jump.
    apply(SessionEnded{id});
    open(id);
  }

  void compare() {
    for (const auto& [id, model] : model_) {
      const Outgoing& outgoing = state_.session(id)->outgoing;
      REQUIRE(outgoing.size() == model.size());
      std::size_t same = 0;
      std::vector<MessageId> retained;
      for (; same < model.size(); ++same) {
        const Queued& queued = model[same].queued;
        if (!is_same(outgoing[same], model[same]) || outgoing.find(queued.sequence) != same ||
            outgoing.first_from(queued.sequence + 1) != same + 1)
          break;
        if (queued.retain) retained.push_back(queued.message);
      }
      REQUIRE(same == model.size());
      CHECK(outgoing.retained_messages() == retained);
      CHECK(outgoing.next_sequence() == (model.empty() ? 0 : model.back().queued.sequence + 1));
    }
    REQUIRE(state_.check() == std::vector<std::string>());
    REQUIRE(state_.digest() == plain_.digest());
    REQUIRE(state_.digest(0, kSessions + 1) == plain_.digest(0, kSessions + 1));
    packed_max = std::max(packed_max, state_.packed_message_count());
  }

  // Ends all sessions, and returns the number of rows that are left of queues and messages.
  std::size_t end_all() {
    for (const auto& session : model_) apply(SessionEnded{session.first});
    write_tables();
    std::size_t rows = state_.message_count();
    for (const Table table : {Table::messages, Table::queue})
      REQUIRE(store_.read_table(table, [&](ByteView, ByteView) { return ++rows > 0; }).has_value());
    return rows;
  }

  std::size_t packed_max = 0;

 private:
  static constexpr std::uint32_t kSessions = 3;

  void apply(const Mutation& mutation) {
    if (!state_.validation_error(mutation).empty()) FAIL(state_.validation_error(mutation));
    state_.apply(mutation);
    plain_.apply(mutation);
  }

  void open(SessionId id) {
    apply(tests::opened(id, "c" + std::to_string(index(id))));
    if (!random_.once_in(4)) apply(SessionSuspended{id, 60, Instant{1}});
    model_[id].clear();
  }

  void vary(Queued& queued) {
    queued.retain = random_.once_in(5);
    queued.share = random_.once_in(5) ? UINT64_MAX - random_.below(2) : 0;
    queued.subscription_ids.clear();
    if (random_.once_in(4)) queued.subscription_ids = {1 + random_.below(3), 7};
  }

  // A delivery that is not varied continues the run of the one before it.
  void enqueue(SessionId id, const MessageRef& message, bool varied) {
    const std::uint64_t gap = varied && random_.once_in(30) ? random_.below(700) : 0;
    if (varied) vary(last_queued_);
    if (random_.once_in(3)) last_queued_.qos = static_cast<mqtt::QoS>(random_.below(3));
    last_queued_.session = id;
    last_queued_.message = message->id;
    last_queued_.sequence = state_.session(id)->outgoing.next_sequence() + gap;
    apply(last_queued_);
    model_[id].push_back({last_queued_, message});
  }

  void publish(std::uint32_t count) {
    const bool varied = random_.once_in(2);
    const bool has_varied_deliveries = random_.once_in(2);
    for (; count > 0; --count) {
      Message message;
      message.id = state_.next_message_id();
      message.topic = "t";
      message.payload = std::to_string(number(message.id));
      if (varied) message.payload.resize(random_.below(400), 'p');
      if (varied && random_.once_in(3)) message.expires_at = Instant{1 + random_.below(1'000)};
      const auto body = std::make_shared<const Message>(std::move(message));
      apply(MessageStored{body});
      const std::uint32_t receivers = 1 + random_.below((1U << kSessions) - 1);
      for (std::uint32_t slot = 0; slot < kSessions; ++slot)
        if (((receivers >> slot) & 1U) != 0)
          enqueue(SessionId{slot + 1}, body, has_varied_deliveries);
      if (random_.once_in(200)) apply(RetainedSet{body->id});
    }
  }

  void erase(SessionId id, std::size_t i) {
    model_[id].erase(model_[id].begin() + static_cast<std::ptrdiff_t>(i));
  }

  void send(SessionId id, std::uint32_t count) {
    const Outgoing& outgoing = state_.session(id)->outgoing;
    for (; count > 0 && outgoing.queued_count() > 0; --count) {
      const std::size_t next = outgoing.inflight_count();
      Queued& queued = model_[id][next].queued;
      if (queued.qos != mqtt::QoS::at_most_once) queued.packet_id = outgoing.free_packet_id();
      apply(Sent{id, queued.packet_id});
      if (queued.packet_id == 0) erase(id, next);
      if (outgoing.inflight_count() < 5) continue;
      const std::size_t i = random_.below(5);
      apply(Acknowledged{id, model_[id][i].queued.packet_id});
      erase(id, i);
    }
  }

  // From the front, the middle or the back; all of a range, or most of it.
  void discard(SessionId id, std::uint32_t count) {
    const auto& model = model_[id];
    std::size_t i =
        random_.once_in(3) ? 0 : random_.below(static_cast<std::uint32_t>(model.size() + 1));
    const bool some_stay = random_.once_in(2);
    for (; count > 0 && !model.empty(); --count) {
      i = std::min(i + (some_stay && random_.once_in(6) ? 1 : 0), model.size() - 1);
      apply(Discarded{id, model[i].queued.sequence});
      erase(id, i);
    }
  }

  // Another queue gets old messages, which may be packed, in no order.
  void hand_over(SessionId id, std::uint32_t count) {
    const auto& model = model_[id];
    for (count /= 4; count > 0 && !model.empty(); --count) {
      const std::size_t i = random_.below(static_cast<std::uint32_t>(model.size()));
      enqueue(SessionId{index(id) % kSessions + 1}, model[i].message, true);
    }
  }

  void expire(SessionId id) {
    now_ += Milliseconds(random_.below(300));
    const Outgoing& outgoing = state_.session(id)->outgoing;
    while (outgoing.may_hold_expired(now_))
      for (const std::uint64_t sequence : state_.find_expired(id, now_, 128))
        apply(Discarded{id, sequence});
    std::erase_if(model_[id], [this](const Expected& expected) {
      return expected.queued.packet_id == 0 && expected.message->expired_at(now_);
    });
  }

  void read_back(SessionId id) {
    const Outgoing& outgoing = state_.session(id)->outgoing;
    std::vector<MessageId> wanted;
    for (std::size_t i = 0; i < outgoing.size() && wanted.size() < 100; ++i)
      if (outgoing[i].on_disk()) wanted.push_back(outgoing[i].message_id());
    const BodiesRead read = read_bodies(store_, wanted);
    REQUIRE(read.failed.empty());
    for (const MessageRef& body : read.bodies) state_.restore_body(body);
  }

  std::uint64_t any_budget() { return random_.once_in(2) ? 0 : random_.below(100'000); }

  void write_tables(bool goes_on = true) {
    store_.write_tables(state_.collect_changes({{1, 1}, ++lsn_, 1}));
    if (goes_on && state_.session(kAnn) != nullptr) discard(kAnn, random_.below(10));
    state_.tables_written();
    state_.keep_bodies_within(any_budget());
  }

  void restart() {
    write_tables(false);
    State again;
    RecoverOptions options;
    options.message_cache_bytes = any_budget();
    REQUIRE(report_of(recover(store_, again, options)) == "");
    state_ = std::move(again);
  }

  tests::SeededRandom random_;
  State state_;
  State plain_;
  MemoryStore store_;
  std::map<SessionId, std::deque<Expected>> model_;
  Queued last_queued_ = tests::queued(kAnn, 1, 0);
  Lsn lsn_ = 0;
  std::uint64_t term_ = 0;
  Instant now_;
};

}  // namespace

TEST_CASE("long queues equal a plain model, whatever is packed, evicted, read back or restarted") {
  for (std::uint32_t seed = 1; seed <= 4; ++seed) {
    INFO("seed ", seed);
    LongQueues queues(seed);
    for (int i = 1; i <= 120; ++i) {
      queues.step();
      if (i % 6 == 0) queues.compare();
    }
    CHECK(queues.packed_max > 500);
    CHECK(queues.end_all() <= 2);  // The retained message, and its row.
  }
}

TEST_CASE("a queue on the disk leaves only its first deliveries and their messages unpacked") {
  constexpr std::size_t kCount = 2'000;
  State state;
  state.apply(tests::opened(kAnn, "ann"));
  std::size_t unpacked = kUnpackedSending;
  SUBCASE("connected") {}
  SUBCASE("away") {
    state.apply(SessionSuspended{kAnn, 60, Instant{1}});
    unpacked = kUnpackedIdle;
  }
  for (std::uint64_t id = 1; id <= kCount; ++id) {
    state.apply(tests::stored(id, "t"));
    state.apply(tests::queued(kAnn, id, id - 1));
  }
  CHECK(state.session(kAnn)->outgoing.packed_count() == kCount - unpacked);
  CHECK(state.packed_message_count() == 0);
  (void)state.collect_changes({});
  state.tables_written();
  state.keep_bodies_within(0);
  CHECK(state.packed_message_count() == kCount - unpacked);
  CHECK(state.message_count() == kCount);
  CHECK(state.check().empty());
}

TEST_CASE("an invalid delivery anywhere in a row of a long queue is refused, and only that one") {
  constexpr std::uint64_t kCount = 192;
  constexpr std::uint64_t kBlock = first_sequence(1);
  enum class Fault : std::uint8_t { repeated_sequence, in_flight, missing_message };
  std::vector<PackedMessage> messages;
  for (std::uint64_t id = 1; id <= kCount; ++id)
    messages.push_back({MessageId{id}, Instant::never(), id, 10, 0});

  for (const Fault fault : {Fault::repeated_sequence, Fault::in_flight, Fault::missing_message}) {
    for (std::uint64_t invalid = kCount - kBlock + 1; invalid < kCount; ++invalid) {
      INFO("fault ", static_cast<int>(fault), " at ", invalid);
      const auto delivery_at = [&](std::uint64_t sequence) {
        Delivery delivery;
        delivery.sequence = sequence;
        delivery.qos = mqtt::QoS::at_least_once;
        delivery.summary.id = MessageId{sequence + 1};
        if (sequence != invalid) return delivery;
        if (fault == Fault::repeated_sequence) --delivery.sequence;
        if (fault == Fault::missing_message) delivery.summary.id = MessageId{kCount + 1};
        if (fault == Fault::in_flight) delivery.phase = DeliveryPhase::sent, delivery.packet_id = 1;
        return delivery;
      };
      State state;
      state.apply(tests::opened(kAnn, "ann"));
      state.apply(SessionSuspended{kAnn, 60, Instant{1}});
      REQUIRE(state.restore_packed(message_key(MessageId{1}), MessageRow(messages)).has_value());
      for (std::uint64_t first = 0; first < kCount; first += kBlock) {
        std::string fields;
        Writer writer(fields);
        StagedWriter staged(writer);
        for (std::uint64_t i = 0; i < kBlock; ++i) write_delivery(staged, delivery_at(first + i));
        staged.flush();
        const std::string key = queue_key(kAnn, block_of(first));
        const auto restored = state.restore(Table::queue, key, seal_row(Table::queue, key, fields));
        CHECK(restored.has_value() == (block_of(first) != block_of(invalid)));
      }
      state.finish_restore();
      const Outgoing& outgoing = state.session(kAnn)->outgoing;
      CHECK(outgoing.packed_count() == kCount - 1 - kUnpackedIdle);
      CHECK(outgoing.queued_bytes() == 10 * (kCount - 1));
      CHECK_FALSE(outgoing.find(invalid).has_value());
      CHECK(state.message_count() == kCount - 1);
    }
  }
}
