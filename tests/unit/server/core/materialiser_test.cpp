#include "server/core/materialiser.hpp"

#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kStart{1'000'000};
constexpr auto kAnn = static_cast<SessionId>(1);

Position at(Lsn lsn) {
  return {{1, 1}, lsn, lsn};
}

void open(State& state) {
  state.apply(SessionOpened{kAnn, "ann", "", 60, kStart, true});
}

void queue(State& state, std::uint64_t sequence, std::size_t size) {
  Message message;
  message.id = state.next_message_id();
  message.topic = "t";
  message.payload = std::string(size, 'p');
  Queued queued;
  queued.session = kAnn;
  queued.sequence = sequence;
  queued.message = message.id;
  queued.qos = mqtt::QoS::at_least_once;
  state.apply(MessageStored{std::make_shared<const Message>(std::move(message))});
  state.apply(queued);
}

void retain(State& state, int topic) {
  Message message;
  const MessageId id = message.id = state.next_message_id();
  message.topic = std::to_string(topic);
  state.apply(MessageStored{std::make_shared<const Message>(std::move(message))});
  state.apply(RetainedSet{id});
}

void open_more(State& state, std::uint32_t count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    const SessionId id = state.free_session_id();
    state.apply(SessionOpened{id, "device " + std::to_string(index(id)), "", 60, kStart, true});
  }
}

void write_round(Materialiser& materialiser, Lsn lsn) {
  materialiser.collect(at(lsn), kStart);
  REQUIRE(materialiser.take(lsn).has_value());
  materialiser.written();
}

}  // namespace

TEST_CASE("where the log stands as the tables do there is nothing to write") {
  State state;
  const Materialiser materialiser(state, 7);
  CHECK_FALSE(materialiser.due(7, kStart));
  CHECK(materialiser.next_due(7).is_never());
}

TEST_CASE("what the tables lack at the start is written at once") {
  State state;
  const Materialiser materialiser(state, 7);
  CHECK(materialiser.due(8, kStart));
  CHECK(materialiser.next_due(8) <= kStart);
}

TEST_CASE("a round follows a second after the one before began, if there is something new") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  CHECK_FALSE(materialiser.due(1, kStart + 5'000ms));
  CHECK(materialiser.next_due(1).is_never());
  CHECK_FALSE(materialiser.due(2, kStart + 999ms));
  CHECK(materialiser.next_due(2) == kStart + 1'000ms);
  CHECK(materialiser.due(2, kStart + 1'000ms));
}

TEST_CASE("what waits in queues is written early: from 16384 deliveries or 4 MB on") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  SUBCASE("deliveries") {
    open_more(state, 511);  // With fewer sessions the growth would begin a round first.
    for (std::uint64_t i = 0; i < 16'383; ++i) queue(state, i, 1);
    CHECK_FALSE(materialiser.due(2, kStart));
    queue(state, 16'383, 1);
    CHECK(materialiser.due(2, kStart));
    state.apply(Sent{kAnn, 1});  // A receiver that takes them in time costs no rows.
    CHECK_FALSE(materialiser.due(2, kStart));
    state.apply(Acknowledged{kAnn, 1});
    queue(state, 16'384, 1);
    CHECK(materialiser.due(2, kStart));
    state.apply(Discarded{kAnn, 1});
    CHECK_FALSE(materialiser.due(2, kStart));
  }
  SUBCASE("bytes") {
    for (std::uint64_t i = 0; i < 4; ++i) queue(state, i, 999'998);
    CHECK_FALSE(materialiser.due(2, kStart));
    queue(state, 4, 3);
    CHECK(materialiser.due(2, kStart));
  }
}

TEST_CASE("a backlog that grows is written in short rounds, and one that stays level is not") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  std::uint64_t sequence = 0;
  while (sequence < 2'047) queue(state, sequence++, 1);
  CHECK_FALSE(materialiser.due(2, kStart));
  queue(state, sequence++, 1);
  CHECK(materialiser.due(2, kStart));
  write_round(materialiser, 2);
  SUBCASE("the receiver takes as many as arrive") {
    for (std::uint16_t id = 1; id <= 5'000; ++id) {
      queue(state, sequence++, 1);
      state.apply(Sent{kAnn, id});
      state.apply(Acknowledged{kAnn, id});
    }
    REQUIRE(state.marks().waiting_deliveries == 2'048);
    CHECK_FALSE(materialiser.due(3, kStart));
  }
  SUBCASE("each session that has changed makes the round larger by 32 messages") {
    open_more(state, 99);
    while (sequence < 2'048 + 3'199) queue(state, sequence++, 1);
    CHECK_FALSE(materialiser.due(3, kStart));
    queue(state, sequence++, 1);
    CHECK(materialiser.due(3, kStart));
  }
}

TEST_CASE("32768 retained topics begin a round early, and further updates of fewer do not") {
  State state;
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  for (int i = 0; i < 40'000; ++i) retain(state, i % 32'767);
  CHECK_FALSE(materialiser.due(2, kStart));
  retain(state, 32'767);
  CHECK(materialiser.due(2, kStart));
  write_round(materialiser, 2);
  CHECK_FALSE(materialiser.due(3, kStart));
}

TEST_CASE("each thousand busy sessions delay a round by a second, up to a minute") {
  State state;
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  open_more(state, 999);
  CHECK(materialiser.next_due(2) == kStart + 1'000ms);
  open_more(state, 1);
  CHECK(materialiser.next_due(2) == kStart + 2'000ms);
  CHECK_FALSE(materialiser.due(2, kStart + 1'999ms));
  CHECK(materialiser.due(2, kStart + 2'000ms));
  open_more(state, 9'000);
  CHECK(materialiser.next_due(2) == kStart + 11s);
  open_more(state, 60'000);
  CHECK(materialiser.next_due(2) == kStart + 61s);
}

TEST_CASE("broadcasts begin a round when they have queued half a block for each session") {
  State state;
  open_more(state, 1'000);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  for (std::uint64_t sequence = 0; sequence < 32; ++sequence) {
    CHECK_FALSE(materialiser.due(2, kStart));
    Message message;
    const MessageId id = message.id = state.next_message_id();
    message.payload = std::string(10'000, 'p');
    state.apply(MessageStored{std::make_shared<const Message>(std::move(message))});
    for (std::uint32_t session = 1; session <= 1'000; ++session) {
      Queued queued;
      queued.session = static_cast<SessionId>(session);
      queued.sequence = sequence;
      queued.message = id;
      queued.qos = mqtt::QoS::at_least_once;
      state.apply(queued);
    }
  }
  CHECK(materialiser.due(2, kStart));
}

TEST_CASE("what is in flight waits for the round of each second") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  for (std::uint16_t id = 1; id <= 20'000; ++id) {
    queue(state, id, 100);
    state.apply(Sent{kAnn, id});
  }
  CHECK_FALSE(materialiser.due(2, kStart + 999ms));
  CHECK(materialiser.due(2, kStart + 1'000ms));
}

TEST_CASE("a round can be taken when its position is committed, once") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  CHECK_FALSE(materialiser.take(9).has_value());
  materialiser.collect(at(5), kStart);
  CHECK_FALSE(materialiser.take(4).has_value());
  const auto changes = materialiser.take(5);
  REQUIRE(changes.has_value());
  CHECK(changes->at == at(5));
  CHECK_FALSE(materialiser.take(6).has_value());
}

TEST_CASE("while a round is under way no other begins, however much there is") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  materialiser.collect(at(1), kStart);
  const auto nothing_begins = [&] {
    CHECK(materialiser.under_way());
    CHECK_FALSE(materialiser.due(2, kStart + 9'000ms));
    CHECK(materialiser.next_due(2).is_never());
  };
  for (std::uint64_t i = 0; i < 20'000; ++i) queue(state, i, 1);
  nothing_begins();
  REQUIRE(materialiser.take(1).has_value());
  nothing_begins();
  materialiser.written();
  CHECK_FALSE(materialiser.under_way());
  CHECK(materialiser.due(2, kStart));
}

TEST_CASE("what was written may leave memory") {
  State state;
  open(state);
  queue(state, 0, 100);
  Materialiser materialiser(state, 0);
  materialiser.collect(at(1), kStart);
  state.keep_bodies_within(0);
  CHECK(state.body_bytes() > 0);
  REQUIRE(materialiser.take(1).has_value());
  materialiser.written();
  state.keep_bodies_within(0);
  CHECK(state.body_bytes() == 0);
}

TEST_CASE("long filters begin a round early, and make clients wait while the store is writing") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  write_round(materialiser, 1);
  int number = 0;
  const auto subscribe = [&](int count) {
    for (int i = 0; i < count; ++i)
      state.apply(Subscribed{kAnn, std::to_string(++number) + std::string(50'000, 'x'), 0, 0});
  };
  subscribe(80);
  REQUIRE(materialiser.due(2, kStart));
  materialiser.collect(at(2), kStart);
  CHECK(state.marks().single_bytes == 0);
  subscribe(640);
  CHECK_FALSE(materialiser.is_behind());  // The round waits for its commit.
  REQUIRE(materialiser.take(2).has_value());
  CHECK(materialiser.is_behind());
  materialiser.written();
  CHECK_FALSE(materialiser.is_behind());
}

TEST_CASE("the bound for messages without a row begins a round, and then holds up clients") {
  State state;
  open(state);
  Materialiser materialiser(state, 0);
  materialiser.set_unwritten_max(100'000);
  write_round(materialiser, 1);
  queue(state, 1, 60'000);
  CHECK_FALSE(materialiser.due(2, kStart));
  queue(state, 2, 60'000);
  REQUIRE(materialiser.due(2, kStart));
  materialiser.collect(at(2), kStart);
  queue(state, 3, 120'000);
  CHECK_FALSE(materialiser.is_behind());  // The round still needs a commit.
  REQUIRE(materialiser.take(2).has_value());
  CHECK(materialiser.is_out_of_memory());
  CHECK(materialiser.is_behind());
  materialiser.written();
  CHECK_FALSE(materialiser.is_behind());
}

TEST_CASE("sparse rows are rewritten a few in each round, also without further records") {
  constexpr std::uint64_t kRows = 300;  // Four messages each, of which one stays.
  State state;
  Materialiser materialiser(state, 0);
  open(state);
  for (std::uint64_t i = 0; i < 4 * kRows; ++i) queue(state, i, 16'000);
  Instant now = kStart;
  const auto run_round = [&](Lsn lsn) {
    materialiser.collect(at(lsn), now);
    const std::size_t rewritten = materialiser.take(lsn)->kept.size();
    materialiser.written();
    return rewritten;
  };
  REQUIRE(run_round(1) == 0);
  for (std::uint64_t i = 0; i < 4 * kRows; ++i)
    if (i % 4 != 0) state.apply(Discarded{kAnn, i});
  std::size_t rewritten = run_round(2);
  CHECK(rewritten < kRows / 2);
  for (int i = 0; i < 10 && !materialiser.next_due(2).is_never(); ++i) {
    now = materialiser.next_due(2);
    REQUIRE(materialiser.due(2, now));
    rewritten += run_round(2);
  }
  CHECK(rewritten == kRows);
  CHECK(materialiser.next_due(2).is_never());
}
