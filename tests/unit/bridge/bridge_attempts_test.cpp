#include "bridge/bridge_attempts.hpp"

#include "tests/unit/broker/packets.hpp"

#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

// A bridge with one `in` line, and a site whose behaviour the test sets.
struct Site {
  Site() {
    settings.name = "west";
    settings.topics = {{"a", BridgeDirection::in, 1, "", ""},
                       {"b", BridgeDirection::in, 1, "", ""}};
  }

  // Connects until the bridge serves or has to pause. Returns each CONNECT, as "5", or "4b clean".
  Lines round() {
    if (!attempts) attempts.emplace(settings);
    Lines connects;
    for (bool goes_on = true; goes_on && connects.size() < 20;) {
      BridgeProtocol protocol(settings, attempts->next_options(now), session, now);
      const auto connect = std::get<mqtt::Connect>(std::move(protocol.take_packets().remote.at(0)));
      connects.push_back(std::to_string(static_cast<int>(connect.version)) +
                         (connect.bridge ? "b" : "") + (connect.clean_start ? " clean" : ""));
      if (const auto reason = respond(connect)) {
        protocol.on_remote_packet(
            mqtt::Connack{*reason == ReasonCode::success && present(), *reason, {}}, now);
        grant(protocol);
      }
      served = protocol.is_serving();
      lost = protocol.has_lost_session();
      limits = protocol.limits();
      protocol.on_remote_closed("closed");
      goes_on = attempts->record_end(protocol, now);
    }
    return connects;
  }

  void grant(BridgeProtocol& protocol) {
    asked.clear();
    for (const mqtt::Packet& packet : protocol.take_packets().remote) {
      const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet);
      if (subscribe == nullptr) continue;
      std::vector<ReasonCode> reasons;
      for (const mqtt::SubscribeEntry& entry : subscribe->entries) {
        asked.push_back(entry.filter);
        reasons.push_back(entry.filter == denied ? ReasonCode::not_authorized
                                                 : ReasonCode::granted_qos1);
      }
      protocol.on_remote_packet(
          mqtt::SubscriptionAck{mqtt::PacketType::suback, subscribe->packet_id, {}, reasons}, now);
    }
  }

  // Nothing: the site closes the connection.
  std::function<std::optional<ReasonCode>(const mqtt::Connect&)> respond = [](const auto&) {
    return ReasonCode::success;
  };
  std::function<bool()> present = [] { return true; };
  std::string denied;
  BridgeSettings settings;
  BridgeSession session{{"$bridge/west/joined"}, {}};
  std::optional<BridgeAttempts> attempts;
  Instant now{1'000};
  Lines asked;
  bool served = false;
  bool lost = false;
  SiteLimits limits;
};

}  // namespace

TEST_CASE(
    "a site that refuses MQTT 5 gets 3.1.1 with a persistent session, and that is remembered") {
  Site site;
  site.session = {};
  site.respond = [](const mqtt::Connect& connect) {
    const bool is_known = connect.version == mqtt::Version::v311 && !connect.bridge;
    return is_known ? ReasonCode::success : ReasonCode::unsupported_protocol_version;
  };
  CHECK(site.round() == Lines{"5 clean", "5 clean", "4b clean", "4 clean", "4"});
  CHECK(site.served);
  site.session.filters = {"$bridge/west/joined"};
  CHECK(site.round() == Lines{"4"});
}

TEST_CASE("a proxy that closes connections during an outage does not change the version") {
  Site site;
  int closes = 2;
  site.respond = [&closes](const auto&) {
    return closes-- > 0 ? std::nullopt : std::optional(ReasonCode::success);
  };
  CHECK(site.round() == Lines{"5", "5", "4b", "5"});
  CHECK(site.served);
}

TEST_CASE("a site that closes the connection at MQTT 5 each time gets 3.1.1") {
  Site site;
  site.respond = [](const mqtt::Connect& connect) {
    return connect.version == mqtt::Version::v5 ? std::nullopt : std::optional(ReasonCode::success);
  };
  CHECK(site.round() == Lines{"5", "5", "4b", "5", "5", "4b"});
  CHECK(site.round() == Lines{"4b"});
}

TEST_CASE("a message of any size leaves through a slow proxy that buffers it") {
  for (const std::size_t bytes : {100'000U, 1'200'000U, 8'000'000U})
    for (const std::size_t rate : {1'000U, 16'000U}) {
      Site site;
      site.settings.topics = {{"a", BridgeDirection::out, 1, "", ""}};
      BridgeAttempts attempts(site.settings);
      for (int sent = 1;; ++sent) {
        REQUIRE(sent <= (rate >= kAssumedLineRate ? 1 : 3));
        BridgeProtocol protocol(site.settings, attempts.next_options(site.now), site.session,
                                site.now);
        protocol.on_remote_packet(mqtt::Connack{true, {}, {}}, site.now);
        protocol.on_local_packet(message("a", std::string(bytes, 'x'), 1, 7));
        for (std::size_t passed = 0; passed < bytes; passed += rate) protocol.tick(site.now += 1s);
        if (!protocol.end()) break;
        CHECK(protocol.end()->went_silent);
        attempts.record_end(protocol, site.now);
      }
    }
}

TEST_CASE("the settings choose the version and the clean session") {
  Site site;
  site.settings.protocol = mqtt::Version::v31;
  site.settings.try_private = false;
  site.settings.clean_session = true;
  site.present = [] { return false; };
  CHECK(site.round() == Lines{"3 clean"});
  CHECK_FALSE(site.lost);
}

TEST_CASE("a missing Session Present is a loss only at a site that can set it") {
  Site site;
  int connections = 0;
  SUBCASE("it can") {
    site.present = [&connections] { return ++connections % 2 == 0; };
    CHECK(site.round().size() == 2);
    CHECK(site.lost);
    CHECK(site.round().size() == 1);
    CHECK(site.lost);
  }
  SUBCASE("it cannot") {
    site.present = [] { return false; };
    CHECK(site.round().size() == 2);
    CHECK(site.round().size() == 1);
    CHECK_FALSE(site.lost);
    CHECK(site.limits.hides_session);
  }
  CHECK(site.served);
}

TEST_CASE("the empty session that a probe leaves does not hide a loss") {
  Site site;
  site.round();
  int connections = 0;
  site.respond = [&connections](const auto&) {
    return ++connections == 1 ? std::nullopt : std::optional(ReasonCode::success);
  };
  site.present = [&connections] { return connections > 2; };
  CHECK(site.round().size() == 3);
  CHECK(site.lost);
}

TEST_CASE("a filter at whose denial the site closes the connection is left out for five minutes") {
  Site site;
  site.denied = "a";
  CHECK(site.round().size() == 2);
  CHECK(site.asked == Lines{"b"});
  site.denied.clear();
  site.now += 300s;
  site.round();
  CHECK(site.asked == Lines{"a", "b"});
}

}  // namespace tandemq
