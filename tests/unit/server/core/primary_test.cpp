#include "server/core/primary.hpp"

#include "storage/recovery/recover.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <random>

using namespace tandemq;

TEST_CASE("the records of a primary follow each other, and an empty batch makes none") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  const std::size_t before = fixture.records().size();
  client.send(mqtt::Ping{});
  CHECK(client.next() == "PINGRESP");
  CHECK(fixture.records().size() == before);
  client.subscribe("t");
  REQUIRE(fixture.records().size() == before + 1);
  CHECK(fixture.records().back().position.lsn == fixture.primary().position().lsn);
}

TEST_CASE("many steps of one batch make one record") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  const std::size_t before = fixture.records().size();
  fixture.batch([&] {
    for (std::uint16_t i = 1; i <= 9; ++i)
      client.send(mqtt::Subscribe{i, {}, {entry("t/" + std::to_string(i))}});
  });
  CHECK(fixture.records().size() == before + 1);
  CHECK(client.all().size() == 9);
}

TEST_CASE("a primary behind an old log does not hold what waits for no new record") {
  Fixture fixture;
  fixture.join(v5("c", 10));
  fixture.restart();
  fixture.holds_commits = true;
  Client& client = fixture.connect(v5("d"));
  client.send(mqtt::Unsubscribe{1, {}, {"t"}});
  client.send(ack(mqtt::PacketType::pubrel, 9));
  CHECK(client.all() == std::vector<std::string>{"CONNACK", "UNSUBACK #1 0x11", "PUBCOMP #9"});
}

TEST_CASE("commits that come together release everything up to them") {
  Fixture fixture;
  fixture.holds_commits = true;
  Client& a = fixture.connect(v5("a", 10));
  Client& b = fixture.connect(v5("b", 10));
  CHECK(fixture.primary().gate().held_count() == 2);
  fixture.commit();
  CHECK(a.next() == "CONNACK");
  CHECK(b.next() == "CONNACK");
  CHECK(fixture.primary().gate().held_count() == 0);
}

TEST_CASE("a batch without a record waits for the records before it if it depends on them") {
  Fixture fixture;
  Client& receiver = fixture.join(v5("r", 10));
  receiver.subscribe("t", 1);
  Client& first = fixture.join(v5("p", 10));
  fixture.holds_commits = true;
  first.send(message("t", "x", 2, 5));
  first.lose();
  Client& again = fixture.connect(v5("p", 10));
  mqtt::Publish repeated = message("t", "x", 2, 5);
  repeated.dup = true;
  again.send(repeated);  // Taken before, but perhaps not yet durable.
  CHECK(again.next().empty());
  fixture.commit();
  CHECK(again.all() == std::vector<std::string>{"CONNACK present", "PUBREC #5"});
}

namespace {

// A primary without a fixture around it, which decides by itself when a batch is at once.
struct Bare {
  Bare() {
    const auto access = std::make_shared<const Access>(Policy{Anonymous::everywhere, {}, {}});
    primary = std::make_unique<Primary>(state, quiet(), access, Term{1, 1}, Position{}, Lsn{0});
    primary->start(now);
    open(0, v5("c", 1'000));
    send(0, mqtt::Subscribe{1, {}, {entry("t", 1)}});
    open(1, v5("p"));
    seal();
    seal();
    REQUIRE(take_round());
  }

  void open(std::uint32_t slot, mqtt::Connect packet) {
    const ConnectionId id = make_connection_id(0, 1, slot);
    primary->step(Opened{id, std::make_unique<Origin>()}, now);
    primary->step(Received{id, std::move(packet)}, now);
  }
  void send(std::uint32_t slot, mqtt::Packet packet) {
    primary->step(Received{make_connection_id(0, 1, slot), std::move(packet)}, now);
  }
  // A batch, committed; whether it made a record.
  bool seal(bool at_once = true) {
    const bool sealed = primary->seal(now, at_once).has_value();
    primary->committed(primary->position().lsn);
    (void)primary->take_outputs();
    return sealed;
  }
  // The round that is under way, if its position is committed.
  bool take_round() {
    const bool taken = primary->take_tables().has_value();
    if (taken) primary->tables_written();
    return taken;
  }

  Instant now{1'000'000};
  State state;
  std::unique_ptr<Primary> primary;
};

}  // namespace

TEST_CASE("an acknowledgement of a receiver rides with a later record, 10 ms at the most") {
  Bare bare;
  bare.send(1, message("t", "x", 1, 1));
  CHECK(bare.seal(false));
  bare.now += 3ms;
  bare.send(0, ack(mqtt::PacketType::puback, 1));
  CHECK_FALSE(bare.seal(false));
  CHECK(bare.state.message_count() == 0);  // Memory changes at once.
  SUBCASE("it is sealed when it has waited for 10 ms, and not before") {
    CHECK(bare.primary->next_due() == bare.now + 10ms);
    bare.now += 9ms;
    CHECK_FALSE(bare.seal(false));
    bare.now += 1ms;
    CHECK(bare.seal(false));
  }
  SUBCASE("it is sealed with what somebody waits for") {
    const Lsn before = bare.primary->position().lsn;
    bare.send(1, message("t", "y", 1, 2));
    CHECK(bare.seal(false));
    CHECK(bare.primary->position().lsn == before + 1);
    CHECK_FALSE(bare.seal(false));
  }
  SUBCASE("it is sealed when that is wanted") {
    CHECK(bare.seal(true));
  }
  SUBCASE("a later one does not prolong it") {
    bare.send(1, message("t", "y", 0));
    bare.now += 10ms;
    CHECK(bare.seal(false));
  }
  CHECK_FALSE(bare.seal(true));
  CHECK(bare.primary->next_due() > bare.now + 10ms);
}

TEST_CASE("what a client waits for never rides") {
  Bare bare;
  bare.send(0, mqtt::Subscribe{2, {}, {entry("u", 1)}});
  CHECK(bare.seal(false));
  bare.open(2, v5("d", 1'000));
  CHECK(bare.seal(false));
  bare.send(1, message("t", "x", 1, 1));
  CHECK(bare.seal(false));
}

TEST_CASE("a round begins a second after the one before, behind all that was sealed") {
  Bare bare;
  bare.send(1, message("t", "x", 1, 1));
  bare.seal();
  CHECK_FALSE(bare.take_round());
  bare.now += 999ms;
  bare.seal();
  CHECK_FALSE(bare.take_round());
  CHECK(bare.primary->next_due() == bare.now + 1ms);
  bare.now += 1ms;
  bare.send(0, ack(mqtt::PacketType::puback, 1));  // It may not ride: the round speaks of it.
  const auto record = bare.primary->seal(bare.now, false);
  REQUIRE(record.has_value());
  CHECK_FALSE(bare.primary->take_tables().has_value());  // The record is not committed.
  bare.primary->committed(record->position.lsn - 1);
  CHECK_FALSE(bare.primary->take_tables().has_value());
  bare.primary->committed(record->position.lsn);
  const auto changes = bare.primary->take_tables();
  REQUIRE(changes.has_value());
  CHECK(changes->at == record->position);
  CHECK(changes->messages.empty());
  CHECK_FALSE(bare.primary->take_tables().has_value());
}

TEST_CASE("a round begins early when there is much to write, but one at a time") {
  Bare bare;
  bare.primary->step(Closed{make_connection_id(0, 1, 0), "lost"}, bare.now);
  const auto publish = [&](int count, std::size_t size) {
    for (int i = 0; i < count; ++i)
      bare.send(1, message("t", std::string(size, 'p'), 1, static_cast<std::uint16_t>(i + 1)));
    bare.seal();
  };
  SUBCASE("2048 more deliveries that wait") {
    publish(2'000, 1);
    CHECK_FALSE(bare.take_round());
    publish(48, 1);
  }
  SUBCASE("4 MB of bodies") {
    publish(3, 1'000'000);
    CHECK_FALSE(bare.take_round());
    publish(1, 1'000'000);
  }
  const auto first = bare.primary->take_tables();
  REQUIRE(first.has_value());
  publish(3'000, 1);
  publish(5, 1'000'000);
  CHECK_FALSE(bare.primary->take_tables().has_value());
  bare.primary->tables_written();
  CHECK_FALSE(bare.primary->take_tables().has_value());  // It begins with the next batch.
  bare.seal();
  const auto second = bare.primary->take_tables();
  REQUIRE(second.has_value());
  std::size_t messages = 0;
  for (const auto& row : second->messages) messages += row.size();
  CHECK(messages == 3'005);
}

TEST_CASE("a queue that was empty at a restart goes on behind the same log") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 1'000));
  client.subscribe("t", 1);
  fixture.join(v5("p")).publish("t", "1", 1);
  CHECK(client.next_acknowledged() == "t 1 q1 #1");
  fixture.advance(3s);  // The tables know nothing of the message, the log does.
  fixture.restart();
  Client& again = fixture.join(v5("c", 1'000));
  fixture.join(v5("p")).publish("t", "2", 1);
  CHECK(again.next() == "t 2 q1 #1");
}

TEST_CASE("the first record of a primary begins its term, and no other does") {
  Bare bare;
  CHECK(bare.state.terms() == TermHistory{{{1, 1}, 1}});
  const Position last = bare.primary->position();
  State& state = bare.state;
  Primary next(state, quiet(), std::make_shared<const Access>(Policy{}), Term{2, 7}, last, Lsn{0});
  next.start(bare.now);
  const auto record = next.seal(bare.now);
  REQUIRE(record.has_value());
  CHECK(record->position.term == Term{2, 7});
  CHECK(record->position.lsn == last.lsn + 1);
  const auto opened = open_record(record->bytes.joined(), last);
  REQUIRE(opened.has_value());
  const auto* begin = std::get_if<TermStart>(&opened->mutations.front());
  REQUIRE(begin != nullptr);
  CHECK(begin->term == Term{2, 7});
  CHECK(begin->first == last.lsn + 1);
  CHECK(state.terms().back() == TermBegin{{2, 7}, last.lsn + 1});
  CHECK_FALSE(next.seal(bare.now).has_value());
}

TEST_CASE("a primary that rests seals nothing, and what says goodbye leaves without a record") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 10));
  client.subscribe("t");
  const Position before = fixture.primary().position();
  fixture.primary().set_frozen(true);
  CHECK(fixture.primary().next_due().is_never());
  fixture.batch([&] {
    fixture.primary().broker().disconnect_clients(fixture.now, fixture.primary().effects());
  });
  CHECK(client.next() == "closed");
  CHECK(fixture.primary().position() == before);
}

TEST_CASE("a released State is the result of the log, wherever the round of the tables was") {
  for (std::uint32_t seed = 1; seed <= 30; ++seed) {
    INFO("seed ", seed);
    std::mt19937 random(seed);
    State state;
    MemoryStore store;
    const auto write = [&store](const TableChanges& changes) { store.write_tables(changes); };
    const auto access = std::make_shared<const Access>(Policy{Anonymous::everywhere, {}, {}});
    Primary primary(state, quiet(), access, Term{1, 1}, Position{}, Lsn{0});
    Instant now{1'000'000};
    const auto send = [&](std::uint32_t slot, mqtt::Packet packet) {
      primary.step(Received{make_connection_id(0, 1, slot), std::move(packet)}, now);
    };
    primary.start(now);
    for (std::uint32_t slot = 0; slot < 4; ++slot) {
      primary.step(Opened{make_connection_id(0, 1, slot), std::make_unique<Origin>()}, now);
      send(slot, v5(std::to_string(slot), slot % 2 * 1'000));
      send(slot, mqtt::Subscribe{1, {}, {entry("t", 1)}});
    }
    bool is_written = false;
    for (std::uint16_t id = 1; id <= 20; ++id, now += 400ms) {
      if (random() % 2 == 0 && std::exchange(is_written, false)) primary.tables_written();
      send(0, message("t", "x", 1, id));
      const Record record = primary.seal(now).value();
      store.append({&record, 1});
      if (random() % 2 == 0) primary.committed(record.position.lsn);
      if (const auto changes = primary.take_tables()) write(*changes), is_written = true;
    }
    primary.set_frozen(true);
    primary.broker().disconnect_clients(now, primary.effects());
    CHECK_FALSE(primary.seal(now).has_value());
    REQUIRE(primary.release_state(write));
    CHECK(state.session_count() == 2);
    CHECK(state.check().empty());
    for (int rounds = 0; rounds < 2; ++rounds) {  // With the old tables, and after the next round.
      State loaded;
      CHECK(report_of(recover(store, loaded, {})) == "");
      CHECK(loaded.digest() == state.digest());
      write(state.collect_changes(primary.position()));
      state.tables_written();
    }
  }
}

TEST_CASE("a State that was changed while frozen is not released") {
  Bare bare;
  bare.primary->set_frozen(true);
  bare.send(0, mqtt::Subscribe{2, {}, {entry("u", 1)}});
  SUBCASE("the change is pending") {}
  SUBCASE("the change was dropped") {
    CHECK_FALSE(bare.seal());
  }
  CHECK_FALSE(bare.primary->release_state([](const TableChanges&) {}));
}
