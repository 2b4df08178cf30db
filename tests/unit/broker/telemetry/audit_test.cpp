#include "broker/telemetry/audit.hpp"

#include "broker/messages/route.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

using namespace tandemq;
using AuditKind = AuditEvent::Kind;

namespace {

constexpr Instant kBegin{1'700'000'000'000};

AuditEvent event_of(AuditKind what) {
  AuditEvent event;
  event.kind = what;
  return event;
}

Policy with_rules(const std::string& text) {
  auto acl = Acl::parse(text);
  REQUIRE(acl);
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)};
}

// Keeps what is told, as "event client topic line reason".
class Trail {
 public:
  explicit Trail(Fixture& fixture) {
    fixture.context().telemetry.audit.listen([this](AuditEvent&& event) { take(event); }, true);
  }
  std::vector<std::string> take_all() { return std::exchange(lines_, {}); }

 private:
  void take(const AuditEvent& event) {
    std::string line = std::string(name(event.kind)) + " " + event.client_id;
    if (!event.topic.empty()) line += " " + event.topic;
    if (event.rule > 0) line += " line " + std::to_string(event.rule);
    if (event.reason) line += " reason " + std::to_string(static_cast<int>(*event.reason));
    if (event.count > 0) line += " count " + std::to_string(event.count);
    lines_.push_back(line);
  }
  std::vector<std::string> lines_;
};

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("who wants warnings only hears of nothing else") {
  std::vector<AuditKind> heard;
  Audit audit;
  audit.report(event_of(AuditKind::login_throttled));  // Nobody listens: nothing happens.
  audit.listen([&](AuditEvent&& event) { heard.push_back(event.kind); }, false);
  CHECK_FALSE(audit.active());
  for (const AuditKind what : {AuditKind::connected, AuditKind::login_throttled,
                               AuditKind::roles_unknown, AuditKind::login_repeated})
    audit.report(event_of(what));
  CHECK(heard == std::vector<AuditKind>{AuditKind::login_throttled, AuditKind::roles_unknown,
                                        AuditKind::login_repeated});
  audit.listen([&](AuditEvent&& event) { heard.push_back(event.kind); }, true);
  audit.report(event_of(AuditKind::connected));
  CHECK(heard.size() == 4);
}

TEST_CASE("denied deliveries to a client are told once a minute, with their number") {
  Audit audit;
  std::uint64_t count = 0;
  CHECK_FALSE(audit.is_due(AuditKind::receive_denied, "c", kBegin, count));
  audit.listen([](AuditEvent&&) {}, true);
  CHECK(audit.is_due(AuditKind::receive_denied, "c", kBegin, count));
  CHECK(count == 1);
  for (int i = 0; i < 9; ++i)
    CHECK_FALSE(audit.is_due(AuditKind::receive_denied, "c", kBegin + 59s, count));
  CHECK(audit.is_due(AuditKind::receive_denied, "another", kBegin + 59s, count));
  CHECK(audit.is_due(AuditKind::receive_denied, "c", kBegin + 60s, count));
  CHECK(count == 10);
}

TEST_CASE("coming, going and being refused are told, each once") {
  Fixture fixture;
  Trail trail(fixture);
  fixture.join(v5("a")).disconnect();
  CHECK(trail.take_all() == Lines{"connected a", "disconnected a reason 0"});
  fixture.join(v5("b")).lose();
  CHECK(trail.take_all() == Lines{"connected b", "disconnected b"});
  fixture.join(v5("c"));
  fixture.join(v5("c"));
  CHECK(trail.take_all() == Lines{"connected c", "disconnected c reason 142", "connected c"});
  Fixture closed(quiet(), {Anonymous::nowhere, {}, {}});
  Trail refusals(closed);
  closed.connect(v5("d"));
  CHECK(refusals.take_all() == Lines{"login_refused d reason 135"});
}

TEST_CASE("a denied PUBLISH, SUBSCRIBE, delivery and will are told with topic and rule") {
  Fixture fixture(quiet(), with_rules("topic read open/#\n"
                                      "topic write in\n"
                                      "topic write open/#\n"
                                      "topic deny open/secret\n"));
  Client& client = fixture.join(v5("c"));
  Trail trail(fixture);
  client.publish("other", "x", 1);
  CHECK(trail.take_all() == Lines{"publish_denied c other"});
  client.subscribe("in");
  CHECK(trail.take_all() == Lines{"subscribe_denied c in"});
  client.subscribe("open/#");
  mqtt::Connect leaves = v5("w");
  leaves.will = std::make_unique<mqtt::Will>();
  leaves.will->topic = "open/secret";
  fixture.join(std::move(leaves)).lose();
  CHECK(trail.take_all() ==
        Lines{"connected w", "disconnected w", "publish_denied w open/secret line 4"});
}

TEST_CASE("a fan-out that is denied is one line for each client") {
  Fixture fixture(quiet(), with_rules("pattern read #\n"
                                      "pattern deny secret\n"
                                      "user writer\n"
                                      "topic write #\n"));
  Client& first = fixture.join(v5("one"));
  Client& second = fixture.join(v5("two"));
  first.subscribe("#");
  second.subscribe("#");
  Trail trail(fixture);
  Message message;
  message.topic = "secret";
  for (int i = 0; i < 5; ++i) {
    Step step(fixture.context(), fixture.now, fixture.primary().effects());
    Publication publication;
    publication.message = std::make_shared<Message>(message);
    route(step, publication);
    fixture.settle();
  }
  CHECK(trail.take_all() == Lines{"receive_denied one secret line 2 count 1",
                                  "receive_denied two secret line 2 count 1"});
}
