// BridgeDemand: the filters that a bridge subscribes to at the other site for its lines with
// `demand`: those of the clients here, limited to the line, without those that another one covers.
//
// It learns of each new subscription, and of all existing ones in regular scans. A filter is
// forgotten when kScansKept scans have not found it, so a client that reconnects causes no traffic.
// Pure. Owned by a BridgeLink.
#pragma once

#include "bridge/bridge_settings.hpp"
#include "topic/name.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Filters of the other site, with their QoS.
using DemandedFilters = std::map<std::string, std::uint8_t, std::less<>>;

class BridgeDemand {
 public:
  static constexpr std::size_t kFiltersMax = 10'000;  // Of a line; then the whole line is taken.
  static constexpr std::uint64_t kScansKept = 3;

  explicit BridgeDemand(const std::vector<BridgeTopic>& topics);

  // Each returns true if filters() may have changed.
  bool want(std::string_view local_filter);   // Valid; it may be shared.
  bool keep(std::string_view remote_filter);  // The bridge had it before a restart or a failover.
  bool end_scan();

  [[nodiscard]] DemandedFilters filters() const;

 private:
  struct Line {
    BridgeTopic topic;
    std::map<std::string, std::uint64_t, std::less<>> seen;  // Filters there, and in which scan.

    // Whether another filter that was seen in scan `since` or later matches all topics of `filter`.
    // `prefix`: the first levels of that other one; `rest`: the levels of `filter` behind them.
    [[nodiscard]] bool covers(std::string_view filter, std::uint64_t since,
                              const std::string& prefix, LevelsView rest) const;
  };

  bool add(Line& line, std::string_view remote_filter) const;

  std::vector<Line> lines_;
  std::vector<std::string> fixed_;  // Filters there of the lines that always come in.
  std::uint64_t scan_ = 1;
};

}  // namespace tandemq
