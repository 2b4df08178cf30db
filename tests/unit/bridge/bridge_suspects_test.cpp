#include "bridge/bridge_suspects.hpp"

#include "tests/unit/broker/packets.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr Instant kNow{1'000};
const std::string kDeep = "a" + std::string(40, '/');

BridgeProtocol::End closed(std::uint16_t unanswered_id, mqtt::ReasonCode reason = {}) {
  BridgeProtocol::End end;
  end.closed_by_remote = true;
  end.reason_code = reason;
  end.stuck = unanswered_id != 0;
  end.unacknowledged = end.stuck ? 1 : 0;
  end.sole_unacknowledged_id = unanswered_id;
  return end;
}

// Returns the number of connections that the message ends before it is held back.
int search(BridgeSuspects& suspects, const std::string& topic, mqtt::ReasonCode reason = {}) {
  mqtt::Publish culprit = message(topic, "x", 1, 7);
  int ends = 0;
  for (; ends < 100 && suspects.check(culprit, kNow).empty(); ++ends) {
    suspects.record_sent(culprit);
    CHECK(suspects.record_end(closed(7, reason), false, kNow));
    culprit.dup = true;
  }
  return ends;
}

bool passes(BridgeSuspects& suspects, const std::string& topic, int qos = 1, Instant now = kNow) {
  return suspects.check(message(topic, "x", qos, 8), now).empty();
}

}  // namespace

TEST_CASE("one search holds back all messages that are unusual in the same way, for a minute") {
  BridgeSuspects suspects(100);
  CHECK(search(suspects, kDeep) == 9);
  CHECK(suspects.window() == 100);
  CHECK_FALSE(passes(suspects, "b/" + kDeep));
  CHECK_FALSE(passes(suspects, kDeep, 0));
  CHECK(passes(suspects, "alarm"));
  CHECK(passes(suspects, kDeep, 1, kNow + 60s));
}

TEST_CASE("a culprit of QoS 2 is tried with QoS 1 at a site that cannot announce its limits") {
  BridgeSuspects suspects(1);
  mqtt::Publish culprit = message("a", "x", 2, 7);
  culprit.dup = true;
  const auto strike_out = [&] {
    for (int i = 0; i < 3; ++i) suspects.record_end(closed(7), false, kNow);
  };
  strike_out();
  CHECK(suspects.check(culprit, kNow, true).empty());
  CHECK(suspects.lacks_qos2());
  strike_out();
  CHECK_FALSE(suspects.check(culprit, kNow, false).empty());
  CHECK_FALSE(suspects.lacks_qos2());
}

TEST_CASE("a payload of 20 KB that closes the connection holds back others of its size") {
  BridgeSuspects suspects(1);
  mqtt::Publish large = message("a", std::string(20'000, 'x'), 1, 7);
  large.dup = true;
  for (int i = 0; i < 3; ++i) suspects.record_end(closed(7), false, kNow);
  CHECK_FALSE(suspects.check(large, kNow).empty());
  large.packet_id = 8;
  CHECK_FALSE(suspects.check(large, kNow).empty());
  CHECK(passes(suspects, "a"));
}

TEST_CASE("ever smaller culprits need two searches in all") {
  BridgeSuspects suspects(100);
  CHECK(search(suspects, kDeep) > 0);
  CHECK(search(suspects, kDeep.substr(0, 40)) > 0);
  CHECK(search(suspects, kDeep.substr(0, 20)) == 0);
  CHECK(passes(suspects, "alarm"));
}

TEST_CASE("an ordinary culprit bans its topic only if the other site has blamed the topic") {
  BridgeSuspects suspects(100);
  CHECK(search(suspects, "a") == 9);
  CHECK(passes(suspects, "a"));
  CHECK(search(suspects, "a", mqtt::ReasonCode::not_authorized) == 4);
  CHECK_FALSE(passes(suspects, "a"));
  CHECK(passes(suspects, "b"));
}

TEST_CASE("a measure that the other site has accepted is not banned") {
  BridgeSuspects suspects(1);
  suspects.record_sent(message(kDeep, "x", 1, 3));
  suspects.record_response(3);
  CHECK(search(suspects, kDeep) == 3);
  CHECK(passes(suspects, kDeep));
}

TEST_CASE("neither a timeout nor a full quota counts against a message") {
  for (const auto cause : {&BridgeProtocol::End::went_silent, &BridgeProtocol::End::over_quota}) {
    BridgeSuspects suspects(1);
    BridgeProtocol::End end = closed(7);
    end.*cause = true;
    mqtt::Publish good = message("a", "x", 1, 7);
    good.dup = true;
    for (int i = 0; i < 10; ++i) {
      suspects.record_end(end, false, kNow);
      CHECK(suspects.check(good, kNow).empty());
    }
  }
}

TEST_CASE("strikes against different messages convict none") {
  BridgeSuspects suspects(1);
  for (std::uint16_t id = 6; id <= 8; ++id) suspects.record_end(closed(id), false, kNow);
  mqtt::Publish last = message("a", "x", 1, 8);
  last.dup = true;
  CHECK(suspects.check(last, kNow).empty());
}

TEST_CASE("an unusual message of QoS 0 before an unexplained end bans such messages of QoS 0") {
  BridgeSuspects suspects(100);
  suspects.record_sent(message(kDeep, "x"));
  SUBCASE("the connection is closed") {
    CHECK(suspects.record_end(closed(0), false, kNow));
    CHECK_FALSE(passes(suspects, kDeep, 0));
    CHECK(passes(suspects, kDeep, 1));
  }
  SUBCASE("the other site has responded to a later ping") {
    suspects.record_ping();
    suspects.record_response(0);
    CHECK_FALSE(suspects.record_end(closed(0), false, kNow));
    CHECK(passes(suspects, kDeep, 0));
  }
  SUBCASE("the other site shuts down") {
    CHECK_FALSE(
        suspects.record_end(closed(7, mqtt::ReasonCode::server_shutting_down), false, kNow));
    CHECK(passes(suspects, kDeep, 0));
  }
}

}  // namespace tandemq
