#include "broker/messages/replay.hpp"

#include "broker/bridging/site.hpp"
#include "mqtt/via.hpp"
#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;

namespace {

ReplayedMessage set_aside_for(const std::string& client_id) {
  ReplayedMessage replayed;
  replayed.message.id = MessageId{77};
  replayed.message.qos = mqtt::QoS::at_least_once;
  replayed.message.published_at = Instant{5};
  replayed.message.topic = "t";
  replayed.message.payload = "late";
  replayed.receivers.push_back({client_id, mqtt::QoS::at_least_once, false, {9}});
  return replayed;
}

Result<ReplayTotals> replay_in(Fixture& fixture, const ReplayedMessage& replayed) {
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  auto totals = replay_messages(step, {replayed});
  fixture.settle();
  return totals;
}

}  // namespace

TEST_CASE("a replayed message is read back, and a truncated one fails the reader") {
  std::string bytes;
  Writer writer(bytes);
  write_replayed(writer, set_aside_for("c"));
  Reader whole(bytes);
  CHECK(read_replayed(whole).receivers.at(0).subscription_ids == SubscriptionIds{9});
  CHECK(whole.done());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    Reader part(ByteView(bytes).substr(0, size));
    read_replayed(part);
    CHECK_FALSE(part.ok());
  }
}

TEST_CASE("a message that the primary has is not replayed, even if its body is only on disk") {
  Fixture fixture;
  fixture.join(v5("c", 60)).disconnect();
  ReplayedMessage replayed = set_aside_for("c");
  CHECK(replay_in(fixture, replayed)->published == 1);
  replayed.message = *fixture.state().find_session("c")->outgoing[0].message();
  fixture.advance(3s);
  fixture.context().state.keep_bodies_within(0);
  REQUIRE(fixture.state().body(replayed.message.id) == nullptr);
  CHECK(replay_in(fixture, replayed)->reasons.contains("the primary has it already"));
  replayed.message.payload = "another";
  CHECK(replay_in(fixture, replayed)->published == 1);
}

TEST_CASE("a message has its first identity for other sites, also after two replays") {
  Fixture fixture;
  fixture.join(v5("c", 60)).disconnect();
  const auto queued = [&](std::size_t index) {
    return fixture.state().find_session("c")->outgoing[index].message();
  };
  ReplayedMessage replayed = set_aside_for("c");
  CHECK(replay_in(fixture, replayed)->published == 1);
  replayed.message = *queued(0);
  CHECK(replay_in(fixture, replayed)->reasons.contains("the primary has it already"));
  replayed.message.id = MessageId{88};
  CHECK(replay_in(fixture, replayed)->published == 1);
  fixture.context().sites.own = "here";
  CHECK(
      with_via(fixture.context(), queued(1))->forwarded.ends_with(mqtt::first_via(5, 77, "here")));
}

TEST_CASE("a replayed message without a persistent session is a drop, and is not stored") {
  Fixture fixture;
  fixture.join(v5("clean"));
  for (const char* client_id : {"clean", "gone"})
    CHECK(replay_in(fixture, set_aside_for(client_id))->skipped == 1);
  CHECK(fixture.context().telemetry.drops.total() == 2);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a missing session is restored with its valid subscriptions, and expires again") {
  Fixture fixture;
  ReplayedMessage replayed = set_aside_for("c");
  replayed.receivers[0].session = {SessionOpened{SessionId{5}, "c", "anna", 60, Instant{1}, true},
                                   Subscribed{SessionId{5}, "t", 1, 9},
                                   Subscribed{SessionId{5}, "", 1, 0}};
  CHECK(replay_in(fixture, replayed)->sessions == 1);
  CHECK(replay_in(fixture, replayed)->sessions == 0);
  const Session& session = *fixture.state().find_session("c");
  CHECK(session.user_name == "anna");
  CHECK(session.filters == std::set<std::string, std::less<>>{"t"});
  CHECK(session.outgoing.size() == 2);
  fixture.advance(61s);
  CHECK(fixture.state().session_count() == 0);
}

TEST_CASE("nothing is replayed while the disk is nearly full") {
  Fixture fixture;
  fixture.join(v5("c", 60)).disconnect();
  fixture.context().backpressure.disk_low = true;
  CHECK_FALSE(replay_in(fixture, set_aside_for("c")));
  CHECK(fixture.state().message_count() == 0);
}
