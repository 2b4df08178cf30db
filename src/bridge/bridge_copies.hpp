// BridgeCopies: finds the copies that another broker sends of one message, one for each
// subscription that matches. MQTT allows that (3.3.4), and Mosquitto does it. They follow each
// other, and differ in their Subscription Identifiers alone. An equal message that was published
// again is not a copy, because one of its identifiers has been seen.
// Pure. Owned by a BridgeProtocol.
#pragma once

#include "mqtt/packet.hpp"

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class BridgeCopies {
 public:
  // The same after each change of the settings, because messages wait at the other site with it.
  static std::uint32_t identifier_of(std::string_view filter);

  bool is_copy(const mqtt::Publish& packet);  // To be asked of each message, in order.

 private:
  struct Last {
    std::uint64_t content = 0;
    std::vector<std::uint32_t> identifiers;
  };

  std::array<Last, 3> last_;  // By QoS: one may overtake another.
};

}  // namespace tandemq
