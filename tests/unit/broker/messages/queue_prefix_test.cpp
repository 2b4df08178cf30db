#include "access/acl.hpp"
#include "broker/step.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <memory>

using namespace tandemq;

namespace {

Policy without_secret() {
  const auto rules = Acl::parse("topic write #\ntopic read open/#\ntopic read $queue/#\n");
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)};
}

}  // namespace

TEST_CASE("$queue/ is the group $queue, and the access rules apply to the filter behind it") {
  Fixture fixture(quiet(), without_secret());
  Client& first = fixture.join(v311("first"));
  Client& second = fixture.join(v5("second"));
  Client& publisher = fixture.join(v5("publisher"));
  CHECK(second.subscribe("$queue/secret") == mqtt::ReasonCode::not_authorized);
  first.subscribe("$queue/#");
  second.subscribe("$share/$queue/#");
  for (const char* topic : {"open/1", "open/2", "secret"}) publisher.publish(topic, "x");
  CHECK(first.all().size() == 1);
  CHECK(second.all().size() == 1);
  first.unsubscribe("$queue/#");
  second.unsubscribe("$queue/#");
  CHECK(fixture.state().subscriptions().counts().subscriptions == 0);
  second.send(mqtt::Subscribe{9, {}, {entry("$queue/")}});
  CHECK(second.closed());
}

TEST_CASE("stored $queue/ filters become shared at a restart, or when their client returns") {
  for (const bool restarts : {false, true}) {
    Fixture fixture(quiet(), without_secret());
    fixture.join(v311("worker", false)).lose();
    fixture.batch([&] {
      Step step(fixture.context(), fixture.now, fixture.primary().effects());
      for (const char* filter : {"$queue/", "$queue/open/1", "$queue/open/2", "$queue/secret"})
        step.apply(Subscribed{fixture.state().find_session("worker")->id, filter, 1, 0});
    });
    if (restarts) fixture.restart();
    fixture.advance(0ms);
    CHECK(fixture.state().subscriptions().counts().groups == (restarts ? 3U : 0U));
    Client& worker = fixture.join(v311("worker", false));
    fixture.advance(0ms);
    worker.unsubscribe("$queue/open/1");
    Client& publisher = fixture.join(v5("publisher"));
    for (const char* topic : {"open/1", "open/2", "secret"}) publisher.publish(topic, "x");
    CHECK(worker.next() == "open/2 x");
    CHECK(worker.next().empty());
  }
}
