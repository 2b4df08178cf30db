#include "broker/telemetry/client_events.hpp"

#include "broker/telemetry/roster.hpp"
#include "tests/unit/broker/packets.hpp"
#include "tests/unit/broker/recorded.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("each connection begins and ends once in the timeline, with its reason") {
  Fixture fixture;
  fixture.join(v5("c", 100)).disconnect();
  fixture.join(v5("d")).lose();
  fixture.join(v5("d"));
  fixture.join(v5("d"));
  std::string codes;
  for (const auto& entry :
       recorded(fixture, timeline::Kind::connected, timeline::Kind::disconnected)) {
    codes += entry.code + " ";
    CHECK(visit_details(entry).value().ends_session == (entry.subject == "d"));
  }
  CHECK(codes == "opened normal opened connection_lost opened session_taken_over opened ");
}

TEST_CASE("a refused CONNECT is one entry of the timeline, and no disconnect") {
  Fixture fixture(quiet(), {Anonymous::nowhere, {}, {}});
  fixture.connect(v5("press-7"));
  const auto entries = recorded(fixture, timeline::Kind::refused, timeline::Kind::disconnected);
  REQUIRE(entries.size() == 1);
  CHECK(entries[0].subject == "press-7");
  CHECK(entries[0].code == "not_authorized");
}

TEST_CASE("a trace shows every refused PUBLISH, and the timeline counts it") {
  Fixture fixture;
  std::string seen;
  fixture.context().telemetry.trace.start(Trace::Subject::client, "c",
                                          [&seen](const TraceEvent& event) { seen += event.text; });
  Client& client = fixture.join(v5("c"));
  for (const char* topic : {"$SYS/broker/uptime", "a/#"}) {
    seen.clear();
    client.publish(topic, "x", 1);
    CHECK(seen.starts_with("PUBLISH "));
    CHECK(seen.find("dropped 1 message") != std::string::npos);
    CHECK(recorded(fixture, timeline::Kind::dropped).back().topic == topic);
  }
}

TEST_CASE("only a connection that did not survive a hang ends at the start of the hang") {
  Roster roster;
  Fixture fixture;
  fixture.context().telemetry.notes.roster = &roster;
  Client& early = fixture.join(v5("early"));
  Client& stale = fixture.join(v5("stale"));
  const Instant served_at = fixture.now + 1s;
  roster.note_served(served_at);
  roster.hold_from(served_at + 2s);
  fixture.advance(2s);
  early.lose();
  fixture.advance(2s);
  stale.lose();
  fixture.join(v5("fresh")).lose();
  const auto entries = recorded(fixture, timeline::Kind::disconnected);
  REQUIRE(entries.size() == 3);
  for (const auto& entry : entries) {
    const int delay_ms = entry.subject == "stale" ? 0 : entry.subject == "early" ? 1'000 : 3'000;
    CHECK((entry.at - served_at).count() == delay_ms);
    CHECK(entry.text.starts_with("The broker hung") == (entry.subject == "stale"));
  }
}
