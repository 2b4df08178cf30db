// A standby applies large records and collects large rounds in pages.
#include "server/core/standby.hpp"

#include "tests/unit/server/core/standby_fixture.hpp"
#include "tests/unit/storage/state/mutations.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

constexpr std::uint32_t kPagedSessions = 3'000;

// Record 7 opens many sessions, and record 8 is small. The standby has records 4 to 6, and has
// begun to apply record 7.
struct PagedStandby : StandbyFixture {
  PagedStandby() {
    standby = std::make_unique<Standby>(state, config, log.position(3), 2, Term{1, 1},
                                        [] { return true; });
    follow();
    take(log.frame(4, 6));
    write();
    (void)answers();
    std::vector<Mutation> many;
    for (std::uint32_t i = 0; i < kPagedSessions; ++i)
      many.emplace_back(opened(static_cast<SessionId>(10 + i), "device " + std::to_string(i)));
    log.add(many);
    log.add_idle();
    take(log.frame(7, 7));
    REQUIRE(standby->end().lsn == 6);
  }

  // Returns the number of ticks.
  int finish_pages() {
    int ticks = 0;
    for (; ticks < 1'000 && standby->next_due() == Instant{}; ++ticks) standby->tick(now);
    return ticks;
  }
};

}  // namespace

TEST_CASE("a half-applied record is not logged, and later frames wait for it, except pings") {
  PagedStandby fixture;
  fixture.take(fixture.log.frame(8, 8));
  fixture.take(StateDigest{8, 0, 100, fixture.log.state.digest(0, 100)});
  fixture.take(Ping{8, true, 1});
  CHECK(fixture.answers() == std::vector{Durable{6, 6, 6, 1}});
  CHECK_FALSE(fixture.standby->in_sync());
  CHECK(fixture.standby->take_records().empty());
  CHECK_FALSE(fixture.standby->take_tables());
  CHECK(fixture.finish_pages() > 1);
  CHECK(fixture.standby->take_records().size() == 2);
  CHECK(fixture.state.digest() == fixture.log.state.digest());
  CHECK(frames_of<StateDigest>(fixture.standby->take_frames()).size() == 1);
  CHECK_FALSE(fixture.standby->differs());
  fixture.take(Ping{8, true, 2});
  CHECK(fixture.standby->in_sync());
}

TEST_CASE("a standby that loses its link applies all records that have arrived") {
  PagedStandby fixture;
  fixture.take(fixture.log.frame(8, 8));
  fixture.standby->disconnected();
  CHECK(fixture.standby->end() == fixture.log.position(8));
  CHECK(fixture.standby->take_records().size() == 2);
  CHECK(fixture.state.session_count() == fixture.log.state.session_count());
}

TEST_CASE("a round in pages has the rows of its position, also if a promotion ends it") {
  PagedStandby fixture;
  fixture.finish_pages();
  fixture.write();
  CHECK_FALSE(fixture.standby->take_tables());
  fixture.take(fixture.log.frame(8, 8, 8));
  CHECK(fixture.standby->end().lsn == 7);
  std::optional<TableChanges> changes;
  SUBCASE("ticks") {
    CHECK(fixture.finish_pages() > 10);
    CHECK(fixture.standby->end().lsn == 8);
    changes = fixture.standby->take_tables();
  }
  SUBCASE("a promotion") {
    fixture.standby->disconnected();
    changes = fixture.standby->finish_tables();
  }
  REQUIRE(changes);
  CHECK(changes->at == fixture.log.position(7));
  CHECK(std::ranges::count(changes->puts, Table::sessions, &TableRow::table) == kPagedSessions + 1);
}
