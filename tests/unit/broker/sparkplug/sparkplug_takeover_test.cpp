#include "broker/sparkplug/sparkplug_takeover.hpp"

#include "tests/unit/broker/sparkplug_clients.hpp"

using namespace tandemq;
using namespace tandemq::sparkplug_clients;

namespace {

const std::string kDeath = topic_of("NDEATH", "n");
const std::string kCommand = topic_of("NCMD", "n");

// The broker restarts while a host and the node "n", with bdSeq 1, are online.
void lose_both(Fixture& fixture) {
  join_host(fixture);
  born_node(fixture, "n", 1);
  fixture.restart();
}

Client& caught_up_host(Fixture& fixture) {
  Client& host = join_host(fixture);
  fixture.advance(1s);
  return host;
}

}  // namespace

TEST_CASE("rule 1: the first client after a takeover finds the host offline") {
  Fixture fixture;
  lose_both(fixture);
  Client& node = fixture.join(v5("first"));
  node.subscribe(kState);
  CHECK(payloads_at(node, kState) == Lines{kOffline});
}

TEST_CASE("rule 1 is for the OFFLINE of Sparkplug 2.2, and not for other wills on STATE/+") {
  Fixture fixture;
  fixture.join(with_will(v5("scada"), will("STATE/scada", "OFFLINE")));
  fixture.join(with_will(v5("lamp"), will("STATE/lamp", "off")));
  fixture.restart();
  CHECK(fixture.state().wills().size() == 1);
  CHECK(fixture.state().wills().contains("lamp"));
}

TEST_CASE("rule 2: an NDEATH is dropped when its node is back, by will topic or by birth") {
  for (const bool has_will : {true, false}) {
    Fixture fixture;
    lose_both(fixture);
    Client& host = caught_up_host(fixture);
    if (has_will) {
      join_node(fixture, "n", 2);
    } else {
      fixture.join(v5("other")).publish(topic_of("NBIRTH", "n"), birth(2));
    }
    fixture.advance(100s);
    CHECK(payloads_at(host, kDeath).empty());
  }
}

TEST_CASE("a node that returns and dies before its birth is dead with both bdSeq") {
  Fixture fixture;
  lose_both(fixture);
  Client& host = caught_up_host(fixture);
  join_node(fixture, "n", 2).lose();
  CHECK(payloads_at(host, kDeath) == Lines{death(2), death(1)});
}

TEST_CASE("a node that returns and leaves without an NDEATH is dead for the host") {
  Fixture fixture;
  lose_both(fixture);
  Client& host = caught_up_host(fixture);
  SUBCASE("by DISCONNECT") {
    join_node(fixture, "n", 2).disconnect();
  }
  SUBCASE("with its client id, and no will") {
    fixture.join(v5("n-1"));
  }
  CHECK(payloads_at(host, kDeath) == Lines{death(1)});
}

TEST_CASE("a host gets the bdSeq that it knows if the node dies again just as the host returns") {
  Fixture fixture;
  lose_both(fixture);
  fixture.advance(40s);
  Client& node = join_node(fixture, "n", 2);
  Client& host = join_host(fixture);
  node.lose();
  CHECK(payloads_at(host, kDeath) == Lines{death(2), death(1)});
}

TEST_CASE("hosts that have seen different births each get their bdSeq") {
  Fixture fixture;
  fixture.join(with_will(v5("historian"), will("spBv1.0/STATE/historian", kOffline)));
  lose_both(fixture);
  caught_up_host(fixture);
  born_node(fixture, "n", 2);
  fixture.restart();
  Client& node = join_node(fixture, "n", 3);
  Client& host = caught_up_host(fixture);
  node.lose();
  CHECK(payloads_at(host, kDeath) == Lines{death(3), death(1), death(2)});
}

TEST_CASE("rule 3: a host that subscribes in several packets gets the NDEATH") {
  Fixture fixture;
  lose_both(fixture);
  fixture.advance(40s);
  Client& host = fixture.join(host_connect());
  host.subscribe("spBv1.0/+/NBIRTH/#");
  fixture.advance(5s);
  host.subscribe("spBv1.0/+/NDEATH/#");
  fixture.advance(2s);
  CHECK(payloads_at(host, kDeath) == Lines{death(1)});
}

TEST_CASE("many wills on STATE/+ do not crowd out a host") {
  Fixture fixture;
  for (int i = 0; i < 120; ++i)
    fixture.join(
        with_will(v5("lamp-" + std::to_string(i)), will("STATE/" + std::to_string(i), "OFFLINE")));
  lose_both(fixture);
  CHECK(fixture.state().sparkplug_notes().contains(kState));
  CHECK_FALSE(fixture.state().wills().contains("scada"));
}

TEST_CASE("rule 3: a late host gets the NDEATH that it has missed, also after another takeover") {
  Fixture fixture;
  lose_both(fixture);
  fixture.advance(40s);
  fixture.restart();
  CHECK(payloads_at(caught_up_host(fixture), kDeath) == Lines{death(1)});
  CHECK(fixture.state().sparkplug_notes().empty());
}

TEST_CASE("rule 3: a node that was born again is not reported as dead") {
  Fixture fixture;
  lose_both(fixture);
  fixture.advance(40s);
  born_node(fixture, "n", 2);
  CHECK(topics_at(caught_up_host(fixture)) == Lines{kCommand});
}

TEST_CASE("rule 4: a birth that the host has missed is requested once") {
  Fixture fixture;
  lose_both(fixture);
  Client& node = born_node(fixture, "n", 2);
  fixture.advance(10s);
  CHECK(node.next().empty());
  caught_up_host(fixture);
  fixture.advance(100s);
  CHECK(topics_at(node) == Lines{kCommand});
  CHECK(fixture.context().sparkplug.nodes.at("g/n").rebirths == 1);
}

TEST_CASE("rule 4: a birth that the host has seen is not requested") {
  Fixture fixture;
  lose_both(fixture);
  join_host(fixture);
  Client& node = born_node(fixture, "n", 2);
  fixture.advance(100s);
  CHECK(node.next().empty());
  CHECK(fixture.state().sparkplug_notes().empty());
}

TEST_CASE("rule 4: requests are spread over time") {
  Fixture fixture;
  lose_both(fixture);
  for (int i = 0; i < 50; ++i) born_node(fixture, "m" + std::to_string(i), 1);
  Client& host = join_host(fixture);
  fixture.advance(150ms);
  const std::size_t early = topics_at(host).size();
  CHECK(early == 20);
  fixture.advance(1s);
  CHECK(early + topics_at(host).size() == 50);
}

TEST_CASE("rules 3 and 4 keep to the host's rights") {
  Fixture fixture(quiet(),
                  with_rules("topic write spBv1.0/STATE/#\ntopic write spBv1.0/g/NDEATH/#\n"
                             "topic write spBv1.0/g/NBIRTH/#\ntopic read spBv1.0/g/#\n"));
  lose_both(fixture);
  Client& node = born_node(fixture, "n", 2);
  caught_up_host(fixture);
  CHECK(node.next().empty());
}

TEST_CASE("a client that may not publish to a STATE or NDEATH topic is neither host nor node") {
  Fixture fixture(quiet(), with_rules("topic read #\n"));
  fixture.join(host_connect());
  join_node(fixture, "n", 1);
  fixture.restart();
  join_node(fixture, "n", 1);
  CHECK(fixture.state().sparkplug_notes().empty());
  CHECK(fixture.context().sparkplug.hosts.empty());
  CHECK(fixture.context().sparkplug.nodes.empty());
}

TEST_CASE("rule 5: a host that was connected before is served ahead of a crowd") {
  Fixture fixture;
  lose_both(fixture);
  Client* host = nullptr;
  Client* last = nullptr;
  fixture.batch([&] {
    for (int i = 0; i < 500; ++i) last = &fixture.connect(v5("crowd-" + std::to_string(i)));
    host = &fixture.connect(host_connect("random"));
  });
  fixture.advance(0ms);
  CHECK(host->next() == "CONNACK");
  CHECK(last->next().empty());
}

TEST_CASE("the notes for a host that never returns end after a day") {
  Fixture fixture;
  lose_both(fixture);
  fixture.advance(86'000s);
  CHECK(fixture.state().sparkplug_notes().size() == 2);
  fixture.advance(1'000s);
  CHECK(fixture.state().sparkplug_notes().empty());
}
