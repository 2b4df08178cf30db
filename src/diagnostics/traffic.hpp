// Traffic: how much each client and topic sends and receives, for `tandemqctl clients top`. Clients
// are counted always, by their connections. Topics are counted only while an operator looks. Owned
// by the broker's BrokerContext; core thread. The reports are plain values.
#pragma once

#include "base/time.hpp"
#include "diagnostics/inspect.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Counts since `since`: of a connection, or of a topic since the counting began.
struct TrafficReport {
  std::string name;  // Client id or topic.
  std::string address;
  Instant since;
  std::uint64_t messages_in = 0;  // From clients.
  std::uint64_t messages_out = 0;
  std::uint64_t bytes = 0;  // Payload, both ways.
  std::uint64_t qos2 = 0;   // Of messages_in.
};

std::vector<TrafficReport> list_traffic(const BrokerContext& context, SessionCursor& cursor);

// What has changed between two looks, as rates, the busiest first.
struct TrafficRate {
  std::string name;
  std::string address;
  double in_s = 0;
  double out_s = 0;
  double bytes_s = 0;
  double qos2_s = 0;
  double share = 0;  // Of all messages, 0 to 1.
};
std::vector<TrafficRate> rates_of(const std::vector<TrafficReport>& before,
                                  const std::vector<TrafficReport>& after, Milliseconds elapsed);

}  // namespace tandemq
