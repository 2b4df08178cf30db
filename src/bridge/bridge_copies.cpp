#include "bridge/bridge_copies.hpp"

#include "base/checksum.hpp"
#include "mqtt/via.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

std::uint32_t BridgeCopies::identifier_of(std::string_view filter) {
  return static_cast<std::uint32_t>(1 + checksum(filter) % (mqtt::kDemandIdentifier - 1));
}

bool BridgeCopies::is_copy(const mqtt::Publish& packet) {
  constexpr std::size_t kCopiesMax = 1'000;  // Bounds the search among one message's copies.
  Last next;
  for (const mqtt::Property& one : packet.properties.list())
    if (one.id == mqtt::PropertyId::subscription_identifier) next.identifiers.push_back(one.number);
  if (!next.identifiers.empty())
    next.content = checksum(packet.payload, checksum(packet.topic, packet.retain ? 1 : 0));
  Last& last = last_[static_cast<std::size_t>(packet.qos)];
  if (next.identifiers.size() != 1 || next.content != last.content ||
      last.identifiers.size() >= kCopiesMax ||
      std::ranges::count(last.identifiers, next.identifiers.front()) > 0) {
    last = std::move(next);
    return false;
  }
  last.identifiers.push_back(next.identifiers.front());
  return true;
}

}  // namespace tandemq
