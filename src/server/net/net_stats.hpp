// net_stats: the statistics of the network layer, for the metrics. Plain values; any thread.
#pragma once

#include "base/time.hpp"
#include "server/net/net_event.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct CertificateStats {
  std::string listener;
  Seconds expires_in{};  // Negative if the certificate has expired.
  Seconds validity{};    // The length of the whole validity period.
};

struct NetStats {
  std::array<bool, 3> has{};  // Whether any listener uses each NetPart.
  NetCounts counts{};
  std::vector<CertificateStats> certificates{};
  std::uint32_t threads_in_use = 0;  // The number of net threads that currently run their hub.
};

}  // namespace tandemq
