#include "bridge/bridge_duplicates.hpp"

#include "tests/unit/broker/packets.hpp"

#include <initializer_list>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a message is a copy only behind an equal one of another subscription") {
  BridgeCopies copies;
  const auto is_copy = [&](const char* payload, std::initializer_list<std::uint32_t> identifiers,
                           int qos = 2) {
    mqtt::Publish packet = message("t", payload, qos);
    for (const std::uint32_t identifier : identifiers)
      packet.properties.add(mqtt::PropertyId::subscription_identifier, identifier);
    return copies.is_copy(packet);
  };
  for (int i = 0; i < 2; ++i) {  // A device repeats its value.
    CHECK_FALSE(is_copy("a", {1}));
    CHECK(is_copy("a", {2}));
    CHECK_FALSE(is_copy("a", {3}, 0));
    CHECK(is_copy("a", {3}));
  }
  CHECK_FALSE(is_copy("b", {4}));
  for (int i = 0; i < 2; ++i) CHECK_FALSE(is_copy("b", {1, 2}));  // One for all subscriptions.
  for (int i = 0; i < 2; ++i) CHECK_FALSE(is_copy("b", {}));
}

TEST_CASE("the other site cannot make the list of copies grow without end") {
  BridgeCopies copies;
  int originals = 0;
  for (std::uint32_t id = 1; id <= 1'001; ++id)
    if (!copies.is_copy(with(message("t", "a"), mqtt::PropertyId::subscription_identifier, id)))
      ++originals;
  CHECK(originals == 2);
}

}  // namespace tandemq
