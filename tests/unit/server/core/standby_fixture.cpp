#include "tests/unit/server/core/standby_fixture.hpp"

#include "config/config.hpp"
#include "tests/unit/storage/state/mutations.hpp"

#include <utility>

#include <doctest/doctest.h>

namespace tandemq::tests {

StandbyFixture::StandbyFixture(ReplicationMode mode) {
  log.begin_term({1, 1});
  log.add({opened(kAnn, "ann")});
  log.add({stored(1, "t"), queued(kAnn, 1, 0)});
  log.add_idle();
  log.begin_term({2, 1});
  log.add({stored(2, "t"), queued(kAnn, 2, 1)});
  for (Lsn lsn = 1; lsn <= 3; ++lsn) {
    const auto record = open_record(log.records[lsn - 1].bytes.joined());
    for (const Mutation& mutation : record->mutations) state.apply(mutation);
  }
  config.replication.timeout = 2'000ms;
  config.replication.mode = mode;
  standby = std::make_unique<Standby>(state, config, log.position(3), 2, Term{1, 1});
}

void StandbyFixture::take(Frame frame) {
  standby->on_frame(std::move(frame), now);
}

Welcome StandbyFixture::welcome(Welcome::Method method, Lsn lsn) const {
  return {kFeatureLevel, {2, 1}, method, lsn, log.end(), 4};
}

void StandbyFixture::follow() {
  (void)connect();
  take(welcome(Welcome::Method::stream, 4));
  REQUIRE(standby->phase() == Standby::Phase::following);
  (void)standby->take_frames();
  (void)standby->take_actions();
}

void StandbyFixture::write() {
  const Lsn end = standby->end().lsn;
  (void)standby->take_records();
  standby->on_log_progress(end, end);
}

HangUp StandbyFixture::hang_up() {
  const auto demands = standby->take_actions();
  REQUIRE(demands.size() == 1);
  CHECK(standby->phase() == Standby::Phase::absent);
  return std::get<HangUp>(demands[0]);
}

}  // namespace tandemq::tests
