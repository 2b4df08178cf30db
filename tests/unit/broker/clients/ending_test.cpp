#include "broker/clients/ending.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <string>

using namespace tandemq;
using Lines = std::vector<std::string>;

namespace {

constexpr int kMany = 5'000;  // Several pages.

// A client that is away and has many messages waiting; and others that are there.
struct Crowded {
  explicit Crowded(std::uint32_t expiry_s = 100) {
    Client& owner = fixture.join(v5("c", expiry_s));
    owner.subscribe("t", 1);
    owner.lose();
    fixture.batch([this] {
      for (int i = 0; i < kMany; ++i) publisher.send(message("t", "x", 1, 1));
    });
    publisher.drain();
    other.subscribe("o", 1);
  }
  // The messages of others do not wait for the end of the session.
  void check_others() {
    CHECK(publisher.publish("o", "x", 1) == mqtt::ReasonCode::success);
    CHECK_FALSE(other.next_acknowledged().empty());
  }

  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  Client& other = fixture.join(v5("o"));
};

}  // namespace

TEST_CASE("[MQTT-3.1.2-4] a long queue ends in pages, and the CONNECT that ends it waits") {
  Crowded crowded;
  Fixture& fixture = crowded.fixture;
  Client& again = fixture.connect(v5("c", 100, true));
  again.send(mqtt::Subscribe{1, {}, {entry("t", 1)}});
  CHECK(again.next().empty());
  crowded.check_others();
  CHECK(fixture.state().find_session("c")->outgoing.size() > kMany / 2);
  fixture.advance(0ms);
  CHECK(again.all() == Lines{"CONNACK", "SUBACK #1 0x01"});
  CHECK(fixture.drops(DropReason::session_ended) == kMany);
  CHECK(fixture.state().message_count() == 0);
  crowded.publisher.publish("t", "new", 1);
  CHECK(again.next() == "t new q1 #1");
}

TEST_CASE("clients that wait for the end of one session get it in their order") {
  Crowded crowded;
  Fixture& fixture = crowded.fixture;
  Client& first = fixture.connect(v5("c", 100, true));
  Client& gone = fixture.connect(v5("c", 100, true));
  Client& last = fixture.connect(v5("c", 100));
  gone.lose();
  fixture.advance(0ms);
  CHECK(first.all() == Lines{"CONNACK", "DISCONNECT 0x8E"});
  CHECK(first.closed());
  CHECK(last.next() == "CONNACK present");
}

TEST_CASE("a session with a long queue expires in pages") {
  Crowded crowded(5);
  Fixture& fixture = crowded.fixture;
  fixture.now += 6s;
  fixture.batch([&fixture] { fixture.primary().tick(fixture.now); });
  REQUIRE(fixture.state().find_session("c") != nullptr);
  CHECK(fixture.state().find_session("c")->filters.empty());
  crowded.check_others();
  SUBCASE("and is gone at the end") {
    fixture.advance(0ms);
  }
  SUBCASE("and its client does not get the rest of it") {
    Client& late = fixture.connect(v5("c", 5));
    CHECK(late.next().empty());
    fixture.advance(0ms);
    CHECK(late.all() == Lines{"CONNACK"});
    late.disconnect();
    fixture.advance(6s);
  }
  SUBCASE("and ends also if the process does") {
    fixture.restart();
    fixture.advance(1ms);
  }
  CHECK(fixture.state().find_session("c") == nullptr);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a session with many subscriptions ends in pages") {
  Fixture fixture;
  Client& owner = fixture.join(v5("c", 5));
  fixture.batch([&owner] {
    for (int i = 0; i < kMany; ++i)
      owner.send(mqtt::Subscribe{1, {}, {entry("t/" + std::to_string(i))}});
  });
  owner.disconnect();
  fixture.now += 6s;
  fixture.batch([&fixture] { fixture.primary().tick(fixture.now); });
  CHECK(fixture.state().subscriptions().size() > kMany / 2);
  fixture.advance(0ms);
  CHECK(fixture.state().subscriptions().size() == 0);
  CHECK(fixture.state().find_session("c") == nullptr);
}

TEST_CASE("a session that must be gone at once is") {
  Crowded crowded;
  Fixture& fixture = crowded.fixture;
  fixture.batch([&fixture] {
    Step step(fixture.context(), fixture.now, fixture.primary().effects());
    end_session_at_once(step, fixture.state().find_session("c")->id, DropReason::session_ended);
  });
  CHECK(fixture.state().find_session("c") == nullptr);
  CHECK(fixture.drops(DropReason::session_ended) == kMany);
}

TEST_CASE("a session that is partly deleted is not resumed on a node whose clock is behind") {
  Crowded crowded;
  Fixture& fixture = crowded.fixture;
  fixture.connect(v5("c", 100, true));
  fixture.now = fixture.now - 5'000ms;
  fixture.restart();
  Client& again = fixture.connect(v5("c", 100));
  fixture.advance(0ms);
  CHECK_FALSE(again.take<mqtt::Connack>().session_present);
}
