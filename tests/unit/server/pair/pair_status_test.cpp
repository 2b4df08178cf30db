#include "server/pair/pair_status.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kNow{1'700'000'000'000};

ReceiverView standby() {
  ReceiverView view;
  view.standby.end = {Term{3, 1}, 90, 0};
  view.standby.last_frame_at = kNow - 20ms;
  view.primary_end = 100;
  view.connected = true;
  return view;
}

PairStatus status_of(const ReceiverView& view) {
  PairStatus status;
  add(status, view, kNow);
  return status;
}

failover::RoleEvent event_of(std::int64_t at_ms, std::string_view event) {
  return {Instant{at_ms}, 3, "a", std::string(event), "b", "why"};
}

}  // namespace

TEST_CASE("a primary shows its standby, and how much that one lacks") {
  LeadingView view;
  view.feed.phase = Feed::Phase::streaming;
  view.feed.commit = CommitPoint::Phase::paired;
  view.feed.standby.received = 95;
  view.feed.lag_records = 5;
  view.committed = 95;
  view.connected = true;
  view.peer_end = 40;
  PairStatus status;
  add(status, view);
  CHECK(status.peer.role == "standby");
  CHECK(status.peer.lsn == 95);
  CHECK(status.peer.in_sync);
  CHECK(status.replication.phase == "streaming");
  CHECK(status.replication.lag_records == 5);
  CHECK(status.replication.leading->acknowledges == "with its standby");
}

TEST_CASE("a primary shows how much longer it holds its standby down") {
  LeadingView view;
  view.feed.hold_down_left = 90s;
  PairStatus status;
  add(status, view);
  CHECK(status.replication.leading->hold_down_left == 90s);
}

TEST_CASE("a primary without its standby shows where the log of that one ended") {
  LeadingView view;
  view.peer_end = 40;
  PairStatus status;
  add(status, view);
  CHECK(status.peer.role == "unknown");
  CHECK(status.peer.lsn == 40);
  CHECK(status.replication.phase == "absent");
  CHECK(status.replication.leading->acknowledges == "alone");
}

TEST_CASE("a standby shows its primary, and what it lacks itself") {
  const PairStatus status = status_of(standby());
  CHECK(status.peer.role == "primary");
  CHECK(status.peer.lsn == 100);
  CHECK(status.peer.seen_ago == 20ms);
  CHECK(status.replication.phase == "following");
  CHECK(status.replication.lag_records == 10);
}

TEST_CASE("a standby that has not been answered yet has no primary") {
  ReceiverView view = standby();
  view.standby.greeting = true;
  CHECK(status_of(view).peer.role == "unknown");
  CHECK(status_of(view).replication.phase == "no connection");
  CHECK(status_of(view).replication.lag_records == 0);
  view.peer_end = Position{Term{3, 1}, 70, 0};  // It has said that it does not lead.
  CHECK(status_of(view).peer.role == "standby");
  CHECK(status_of(view).peer.lsn == 70);
  CHECK(status_of(view).replication.phase == "no primary");
}

TEST_CASE("a fence command is not shown as the last change of the role") {
  const std::deque<failover::RoleEvent> events = {event_of(1'000, "link lost"),
                                                  event_of(2'000, failover::kFenced)};
  const FailoverStatus status = failover_status(failover::Role::reconciling, {}, {}, events, kNow);
  CHECK(status.event == "link lost");
  CHECK(status.since_ms == 1'000);
  CHECK_FALSE(status.last_takeover);
  const std::deque<failover::RoleEvent> only = {event_of(2'000, failover::kFenced)};
  CHECK(failover_status(failover::Role::reconciling, {}, {}, only, kNow).event ==
        failover::kFenced);
}
