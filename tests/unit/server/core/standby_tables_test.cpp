#include "tests/unit/server/core/standby_fixture.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

TEST_CASE("the tables of a standby that differs are left as they are") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(fixture.log.frame(4, 6, 6));
  fixture.write();
  fixture.take(StateDigest{6, 0, 10, fixture.log.state.digest(0, 10) + 1});
  REQUIRE(fixture.standby->differs());
  fixture.now += 5'000ms;
  fixture.standby->tick(fixture.now);
  CHECK_FALSE(fixture.standby->take_tables().has_value());
  CHECK(fixture.standby->tables_at() == 2);
}

TEST_CASE("the tables hold what is settled, and never more") {
  StandbyFixture fixture;
  fixture.follow();
  CHECK_FALSE(fixture.standby->take_tables().has_value());  // Nobody has said what is committed.
  fixture.take(fixture.log.frame(4, 6, 2));
  fixture.write();
  CHECK_FALSE(fixture.standby->take_tables().has_value());
  fixture.take(Ping{5, false});
  const auto changes = fixture.standby->take_tables();
  REQUIRE(changes.has_value());
  CHECK(changes->at == fixture.log.position(3));  // Where the State stood when the round began.
  CHECK(fixture.standby->tables_at() == 3);
  fixture.standby->tables_written();
  fixture.now += 1'000ms;
  fixture.standby->tick(fixture.now);
  CHECK_FALSE(fixture.standby->take_tables().has_value());  // Record 6 is not committed.
  fixture.take(Ping{6, false});
  const auto next = fixture.standby->take_tables();
  REQUIRE(next.has_value());
  CHECK(next->at == fixture.log.end());
}

TEST_CASE("a round of the tables waits for the disk of this node too") {
  StandbyFixture fixture;
  fixture.follow();
  fixture.take(fixture.log.frame(4, 6, 6));
  (void)fixture.standby->take_records();
  CHECK_FALSE(fixture.standby->take_tables().has_value());
  fixture.standby->on_log_progress(5, 5);
  CHECK_FALSE(fixture.standby->take_tables().has_value());
  fixture.standby->on_log_progress(6, 5);
  const auto changes = fixture.standby->take_tables();
  REQUIRE(changes.has_value());
  CHECK(changes->at == fixture.log.end());
  CHECK_FALSE(fixture.standby->take_tables().has_value());
}

TEST_CASE("before a promotion the round that is under way is finished") {
  StandbyFixture fixture;
  fixture.follow();
  CHECK_FALSE(fixture.standby->finish_tables().has_value());
  fixture.take(fixture.log.frame(4, 6));
  fixture.write();
  SUBCASE("one that waited for the primary is left to write") {
    CHECK_FALSE(fixture.standby->take_tables().has_value());
    const auto changes = fixture.standby->finish_tables();
    REQUIRE(changes.has_value());
    CHECK(changes->at == fixture.log.end());
    CHECK(fixture.standby->tables_at() == 6);
    fixture.standby->tables_written();
  }
  SUBCASE("one that the writer has had is written") {
    fixture.take(Ping{6, false});
    REQUIRE(fixture.standby->take_tables().has_value());
    CHECK_FALSE(fixture.standby->finish_tables().has_value());
  }
  CHECK_FALSE(fixture.standby->finish_tables().has_value());
  (void)fixture.state.collect_changes(fixture.log.end());  // The next one may begin.
  CHECK(fixture.state.check().empty());
}

TEST_CASE("a standby whose tables are behind delays its answers, but not until it is given up") {
  StandbyFixture fixture;
  fixture.config.memory.max_bytes = 64U << 20U;
  fixture.standby =
      std::make_unique<Standby>(fixture.state, fixture.config, fixture.standby->end(), 2, Term{});
  fixture.follow();
  fixture.take(Ping{3, true, 1});
  REQUIRE(fixture.standby->take_tables().has_value());
  REQUIRE(fixture.answers().size() == 1);
  auto large = std::make_shared<Message>();
  large->id = fixture.state.next_message_id();
  large->topic = "t";
  large->payload.assign(2U << 20U, 'x');
  fixture.state.apply(MessageStored{large});
  fixture.take(Ping{3, true, 2});
  CHECK(fixture.answers().empty());
  SUBCASE("the tables are written") {
    fixture.standby->tables_written();
  }
  SUBCASE("they stay behind") {
    fixture.now += fixture.config.replication.timeout / 4;
    fixture.take(Ping{3, true, 3});
  }
  CHECK(fixture.answers().size() == 1);
}
