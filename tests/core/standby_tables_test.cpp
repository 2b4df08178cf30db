#include "tests/core/standby_lab.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

TEST_CASE("the tables of a standby that differs are left as they are") {
  StandbyLab lab;
  lab.follow();
  lab.take(lab.log.frame(4, 6, 6));
  lab.write();
  lab.take(StateDigest{6, 0, 10, lab.log.state.digest(0, 10) + 1});
  REQUIRE(lab.standby->differs());
  lab.now += 5'000ms;
  lab.standby->tick(lab.now);
  CHECK_FALSE(lab.standby->take_tables().has_value());
  CHECK(lab.standby->tables_at() == 2);
}

TEST_CASE("the tables hold what is settled, and never more") {
  StandbyLab lab;
  lab.follow();
  CHECK_FALSE(lab.standby->take_tables().has_value());  // Nobody has said what is committed.
  lab.take(lab.log.frame(4, 6, 2));
  lab.write();
  CHECK_FALSE(lab.standby->take_tables().has_value());
  lab.take(Ping{5, false});
  const auto changes = lab.standby->take_tables();
  REQUIRE(changes.has_value());
  CHECK(changes->at == lab.log.position(3));  // Where the State stood when the round began.
  CHECK(lab.standby->tables_at() == 3);
  lab.standby->tables_written();
  lab.now += 1'000ms;
  lab.standby->tick(lab.now);
  CHECK_FALSE(lab.standby->take_tables().has_value());  // Record 6 is not committed.
  lab.take(Ping{6, false});
  const auto next = lab.standby->take_tables();
  REQUIRE(next.has_value());
  CHECK(next->at == lab.log.end());
}

TEST_CASE("a round of the tables waits for the disk of this node too") {
  StandbyLab lab;
  lab.follow();
  lab.take(lab.log.frame(4, 6, 6));
  (void)lab.standby->take_records();
  CHECK_FALSE(lab.standby->take_tables().has_value());
  lab.standby->on_log_progress(5, 5);
  CHECK_FALSE(lab.standby->take_tables().has_value());
  lab.standby->on_log_progress(6, 5);
  const auto changes = lab.standby->take_tables();
  REQUIRE(changes.has_value());
  CHECK(changes->at == lab.log.end());
  CHECK_FALSE(lab.standby->take_tables().has_value());
}

TEST_CASE("before a promotion the round that is under way is finished") {
  StandbyLab lab;
  lab.follow();
  CHECK_FALSE(lab.standby->finish_tables().has_value());
  lab.take(lab.log.frame(4, 6));
  lab.write();
  SUBCASE("one that waited for the primary is left to write") {
    CHECK_FALSE(lab.standby->take_tables().has_value());
    const auto changes = lab.standby->finish_tables();
    REQUIRE(changes.has_value());
    CHECK(changes->at == lab.log.end());
    CHECK(lab.standby->tables_at() == 6);
    lab.standby->tables_written();
  }
  SUBCASE("one that the writer has had is written") {
    lab.take(Ping{6, false});
    REQUIRE(lab.standby->take_tables().has_value());
    CHECK_FALSE(lab.standby->finish_tables().has_value());
  }
  CHECK_FALSE(lab.standby->finish_tables().has_value());
  (void)lab.state.collect_changes(lab.log.end());  // The next one may begin.
  CHECK(lab.state.check().empty());
}

TEST_CASE("a standby whose tables are behind delays its answers, but not until it is given up") {
  StandbyLab lab;
  lab.config.memory.max_bytes = 64U << 20U;
  lab.standby = std::make_unique<Standby>(lab.state, lab.config, lab.standby->end(), 2, Term{});
  lab.follow();
  lab.take(Ping{3, true, 1});
  REQUIRE(lab.standby->take_tables().has_value());
  REQUIRE(lab.answers().size() == 1);
  auto large = std::make_shared<Message>();
  large->id = lab.state.next_message_id();
  large->topic = "t";
  large->payload.assign(2U << 20U, 'x');
  lab.state.apply(MessageStored{large});
  lab.take(Ping{3, true, 2});
  CHECK(lab.answers().empty());
  SUBCASE("the tables are written") {
    lab.standby->tables_written();
  }
  SUBCASE("they stay behind") {
    lab.now += lab.config.replication.timeout / 4;
    lab.take(Ping{3, true, 3});
  }
  CHECK(lab.answers().size() == 1);
}
