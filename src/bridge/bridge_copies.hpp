// BridgeCopies detects the duplicates that a remote broker sends when a message matches several
// subscriptions. MQTT allows this (3.3.4), and Mosquitto does it. The copies arrive consecutively
// and differ only in their Subscription Identifiers. A republished identical message is not
// mistaken for a copy, because it repeats an identifier. Pure. Owned by a BridgeProtocol, and used
// on its thread.
#pragma once

#include "mqtt/packet.hpp"

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class BridgeCopies {
 public:
  // Returns the Subscription Identifier for a filter. It depends only on the filter, because
  // messages queued at the remote broker keep it when the settings change.
  static std::uint32_t identifier_of(std::string_view filter);

  // Returns whether the message duplicates the previous one. Call it for every message, in order.
  bool is_copy(const mqtt::Publish& packet);

 private:
  struct Last {
    std::uint64_t content = 0;
    std::vector<std::uint32_t> identifiers;
  };

  std::array<Last, 3> last_;  // The last message of each QoS, since QoS levels can overtake.
};

}  // namespace tandemq
