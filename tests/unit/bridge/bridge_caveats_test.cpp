#include "bridge/bridge_caveats.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a caveat is named only if a line of the bridge needs what the other site lacks") {
  BridgeSettings settings;
  SiteLimits site;
  const auto subjects = [&] {
    std::string words;
    for (const std::string& caveat : caveats_of(settings, site))
      words += caveat.substr(0, caveat.find_first_of(" :")) + " ";
    return words;
  };
  settings.topics = {{"a/#", BridgeDirection::both, 2, "", ""}};
  CHECK(subjects().empty());
  site.qos_max = 1;
  site.session_expiry_s = 300;
  site.lacks_bridge_flag = true;
  CHECK(subjects() == "QoS Retained Session Echo ");
  settings.topics = {{"a/#", BridgeDirection::out, 1, "", ""}};
  CHECK(subjects().empty());
  site.retains = false;
  CHECK(subjects() == "Retained ");
  site = {};
  settings.topics = {{"a/#", BridgeDirection::both, 0, "", ""}};
  CHECK(subjects() == "Retained ");
}

TEST_CASE("$queue/ is a caveat on the side where the bridge subscribes") {
  const auto warns = [](const BridgeTopic& row) {
    BridgeSettings settings;
    settings.topics = {row};
    return !caveats_of(settings, SiteLimits()).empty();
  };
  for (const auto way : {BridgeDirection::out, BridgeDirection::in, BridgeDirection::both}) {
    CHECK(warns({"$queue/a", way, 1, "", ""}));
    CHECK(warns({"a", way, 1, "$queue/", ""}) == (way != BridgeDirection::in));
    CHECK(warns({"a", way, 1, "", "$queue/"}) == (way != BridgeDirection::out));
    CHECK_FALSE(warns({"a", way, 1, "", "", false, "$share/$queue/"}));
  }
}

}  // namespace tandemq
