#include "access/acl.hpp"
#include "broker/step.hpp"
#include "tests/broker/lab.hpp"

#include <memory>

using namespace tandemq;

namespace {

Policy without_secret() {
  const auto rules = Acl::parse("topic write #\ntopic read open/#\ntopic read $queue/#\n");
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)};
}

}  // namespace

TEST_CASE("$queue/ is the group $queue, and the access rules apply to the filter behind it") {
  Lab lab(quiet(), without_secret());
  Client& first = lab.join(v311("first"));
  Client& second = lab.join(v5("second"));
  Client& publisher = lab.join(v5("publisher"));
  CHECK(second.subscribe("$queue/secret") == mqtt::ReasonCode::not_authorized);
  first.subscribe("$queue/#");
  second.subscribe("$share/$queue/#");
  for (const char* topic : {"open/1", "open/2", "secret"}) publisher.publish(topic, "x");
  CHECK(first.all().size() == 1);
  CHECK(second.all().size() == 1);
  first.unsubscribe("$queue/#");
  second.unsubscribe("$queue/#");
  CHECK(lab.state().subscriptions().counts().subscriptions == 0);
  second.send(mqtt::Subscribe{9, {}, {entry("$queue/")}});
  CHECK(second.closed());
}

TEST_CASE("stored $queue/ filters become shared at a restart, or when their client returns") {
  for (const bool restarts : {false, true}) {
    Lab lab(quiet(), without_secret());
    lab.join(v311("worker", false)).lose();
    lab.batch([&] {
      Step step(lab.context(), lab.now, lab.primary().effects());
      for (const char* filter : {"$queue/", "$queue/open/1", "$queue/open/2", "$queue/secret"})
        step.apply(Subscribed{lab.state().find_session("worker")->id, filter, 1, 0});
    });
    if (restarts) lab.restart();
    lab.advance(0ms);
    CHECK(lab.state().subscriptions().counts().groups == (restarts ? 3U : 0U));
    Client& worker = lab.join(v311("worker", false));
    lab.advance(0ms);
    worker.unsubscribe("$queue/open/1");
    Client& publisher = lab.join(v5("publisher"));
    for (const char* topic : {"open/1", "open/2", "secret"}) publisher.publish(topic, "x");
    CHECK(worker.next() == "open/2 x");
    CHECK(worker.next().empty());
  }
}
