// FarSide makes a simulated Site look like another make of broker to a SimBridge. It announces
// limits, records each packet that breaks one, and cuts the line where the test says.
#pragma once

#include "base/time.hpp"
#include "mqtt/packet.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace tandemq::sim {

using AnnouncedLimits = std::map<mqtt::PropertyId, std::uint32_t>;

class FarSide {
 public:
  // These two may change the packet. They return false if the line is cut in its place.
  bool carry_to_site(mqtt::Packet& packet, Instant now);
  bool carry_to_bridge(mqtt::Packet& packet);

  [[nodiscard]] std::uint32_t limit(mqtt::PropertyId id) const;  // UINT32_MAX if there is none.

  AnnouncedLimits limits;
  std::function<bool(const mqtt::Packet&, bool to_site)> cuts_at;  // May be empty.
  std::set<std::string> violations;

 private:
  void check(const mqtt::Packet& packet);
  void expect_within(mqtt::PropertyId id, std::size_t value, const char* subject);

  bool refuses_will_ = false;
  Instant heard_at_;
  std::set<std::uint16_t> in_flight_;
};

}  // namespace tandemq::sim
