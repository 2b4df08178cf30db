#include "server/pair/peer_status_exchange.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kNow{1'700'000'000'000};

struct Fixture {
  std::optional<bool> here;
  Readiness ours;
  std::vector<std::string> warnings;
  Milliseconds log_ahead{};
  std::vector<Report> taken;
  PeerStatusExchange about{{[this] { return here; }, [this] { return ours; },
                            [](const Readiness&) {},
                            [this](Milliseconds ahead) { log_ahead = ahead; },
                            [this](const std::string& text) { warnings.push_back(text); },
                            [] {
                              return std::vector<Report>{{Report::Kind::machine, "{}"}};
                            },
                            [this](const Report& theirs) { taken.push_back(theirs); }}};

  void receive(Milliseconds offset, NodeInfo::Address address = NodeInfo::Address::unknown) {
    about.on_frame(NodeInfo{static_cast<std::uint64_t>((kNow + offset).ms), address, "1"}, "b",
                   kNow);
  }
};

}  // namespace

TEST_CASE("a node says what it is when it has met the other one, and again after ten seconds") {
  Fixture fixture;
  fixture.here = false;
  fixture.about.resend();
  const auto frames = fixture.about.frames_to_send(kNow);
  REQUIRE(frames.size() == 3);
  const NodeInfo& said = std::get<NodeInfo>(frames[0]);
  CHECK(said.at_ms == 1'700'000'000'000);
  CHECK(said.address == NodeInfo::Address::absent);
  CHECK_FALSE(said.version.empty());
  CHECK(fixture.about.frames_to_send(kNow + 9'999ms).empty());
  CHECK(fixture.about.frames_to_send(kNow + 10'000ms).size() == 3);
  fixture.about.resend();
  CHECK_FALSE(fixture.about.frames_to_send(kNow + 10'001ms).empty());
}

TEST_CASE("reports reach the other node, and end when a status comes without them") {
  Fixture fixture;
  fixture.about.frames_to_send(kNow);
  fixture.about.set_report(Report::Kind::crash, "killed");
  for (const Frame& frame : fixture.about.frames_to_send(kNow))
    CHECK(fixture.about.on_frame(frame, "b", kNow));
  CHECK((fixture.taken ==
         std::vector<Report>{{Report::Kind::machine, "{}"}, {Report::Kind::crash, "killed"}}));
  CHECK(fixture.about.peer_report(Report::Kind::crash) == "killed");
  fixture.about.set_report(Report::Kind::crash, "killed");
  CHECK(fixture.about.frames_to_send(kNow).empty());
  fixture.about.on_frame(Readiness{}, "b", kNow);
  CHECK(fixture.about.peer_report(Report::Kind::crash).empty());
}

TEST_CASE("the problems of a standby's sinks reach the other node as soon as they change") {
  Fixture standby;
  Fixture primary;
  const auto exchange = [&] {
    const auto frames = standby.about.frames_to_send(kNow);
    for (const Frame& frame : frames) primary.about.on_frame(frame, "b", kNow);
    return !frames.empty();
  };
  CHECK(exchange());
  const SinkProblems problems{{"$sink/kafka", "a wrong password"}};
  standby.about.set_sink_problems(problems);
  CHECK(exchange());
  CHECK(primary.about.peer_sink_problems() == problems);
  CHECK(primary.warnings.empty());  // They are no settings that differ.
  standby.about.set_sink_problems(problems);
  CHECK_FALSE(exchange());
  standby.about.set_sink_problems({});
  CHECK(exchange());
  CHECK(primary.about.peer_sink_problems().empty());
}

TEST_CASE("clocks a second apart are told once, until they have come together again") {
  Fixture fixture;
  fixture.receive(999ms);
  CHECK(fixture.warnings.empty());
  fixture.receive(-1'000ms);
  fixture.receive(3'600'000ms);
  REQUIRE(fixture.warnings.size() == 1);
  CHECK(fixture.warnings[0].starts_with("the clock of b is 1000 ms behind the clock here"));
  CHECK(fixture.about.clock_offset() == 3'600'000ms);
  fixture.receive(700ms);
  fixture.receive(2'000ms);
  CHECK(fixture.warnings.size() == 1);
  fixture.receive(100ms);
  fixture.receive(2'000ms);
  CHECK(fixture.warnings.size() == 2);
}

TEST_CASE("an address that stays on both machines is logged once") {
  Fixture fixture;
  Instant now = kNow;
  const auto pass = [&](Milliseconds time) {
    now += time;
    fixture.about.frames_to_send(now);
  };
  fixture.here = true;
  fixture.receive(0ms, NodeInfo::Address::here);
  pass(0ms);
  pass(11'999ms);
  CHECK(fixture.warnings == std::vector<std::string>{});
  pass(1ms);
  pass(20'000ms);
  REQUIRE(fixture.warnings.size() == 1);
  CHECK(fixture.warnings[0].starts_with("vip.address is on this machine and on that of b"));
  fixture.receive(0ms, NodeInfo::Address::absent);
  pass(0ms);
  fixture.receive(0ms, NodeInfo::Address::here);
  pass(0ms);
  pass(12'000ms);
  CHECK(fixture.warnings.size() == 2);
}

TEST_CASE("a node says at once that the address has come or gone") {
  Fixture fixture;
  fixture.here = false;
  CHECK_FALSE(fixture.about.frames_to_send(kNow).empty());
  CHECK(fixture.about.frames_to_send(kNow).empty());
  fixture.here = true;
  const auto frames = fixture.about.frames_to_send(kNow);
  REQUIRE_FALSE(frames.empty());
  CHECK(std::get<NodeInfo>(frames[0]).address == NodeInfo::Address::here);
}

TEST_CASE("settings that differ from those of the other node are told once; its blocker is kept") {
  Fixture fixture;
  fixture.ours.settings = {{"auth.acl_file", "1"}, {"limits.max_sessions", "1"}, {"mqtt.new", "1"}};
  Readiness theirs{{}, {{"auth.acl_file", "2"}, {"limits.max_sessions", "1"}, {"mqtt.old", "1"}}};
  for (int i = 0; i < 2; ++i) fixture.about.on_frame(theirs, "b", kNow);
  CHECK(fixture.about.differences() == std::vector<std::string>{"auth.acl_file"});
  REQUIRE(fixture.warnings.size() == 1);
  CHECK(fixture.warnings[0].find("of b, and a failover would change them for all clients: "
                                 "auth.acl_file;") != std::string::npos);
  theirs.settings = fixture.ours.settings;
  theirs.blocker.text = "port 1883 is in use";
  for (int i = 0; i < 2; ++i) fixture.about.on_frame(theirs, "b", kNow);
  CHECK(fixture.about.differences().empty());
  CHECK(fixture.warnings.size() == 1);
  CHECK(fixture.about.blocker().text == "port 1883 is in use");
}

TEST_CASE("a peer that runs the preview is recognised by each status, also after a downgrade") {
  Fixture fixture;
  CHECK_FALSE(fixture.about.peer_is_preview());
  for (const bool is_preview : {true, false, true}) {
    if (!is_preview) fixture.about.on_frame(Report{Report::Kind::networks, ""}, "b", kNow);
    fixture.about.on_frame(Readiness{}, "b", kNow);
    CHECK(fixture.about.peer_is_preview() == is_preview);
  }
}
