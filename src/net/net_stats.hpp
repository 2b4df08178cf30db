// net_stats: what the threads that serve MQTT clients count, for the metrics. Plain values.
#pragma once

#include "base/time.hpp"
#include "net/net_event.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct CertificateStats {
  std::string listener;
  Seconds expires_in{};  // Less than 0: it has expired.
  Seconds validity{};    // From its first to its last moment.
};

struct NetStats {
  std::array<bool, 3> has{};  // By NetPart: a listener has it.
  NetCounts counts{};
  std::vector<CertificateStats> certificates{};
  std::uint32_t threads_in_use = 0;  // Net threads that serve their connections now.
};

}  // namespace tandemq
