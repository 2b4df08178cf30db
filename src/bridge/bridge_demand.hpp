// BridgeDemand computes the remote subscriptions for topic lines with `demand`: the filters of
// local clients, narrowed to the line, minus those that another filter covers.
//
// It is told of each new subscription, and of all existing ones in periodic scans. A filter is
// forgotten only after kScansKept scans have missed it, so a client that reconnects causes no
// traffic. Pure. Owned by a BridgeLink, and used on its thread.
#pragma once

#include "bridge/bridge_settings.hpp"
#include "bridge/bridge_topics.hpp"
#include "mqtt/topic/name.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Remote filters with their QoS.
using DemandedFilters = std::map<std::string, std::uint8_t, std::less<>>;

class BridgeDemand {
 public:
  // A line with more filters than this is subscribed to as a whole.
  static constexpr std::size_t kFiltersMax = 10'000;
  static constexpr std::uint64_t kScansKept = 3;

  explicit BridgeDemand(const std::vector<BridgeTopic>& topics);
  BridgeDemand(const BridgeDemand&) = delete;  // The indexes refer to the other members.
  BridgeDemand& operator=(const BridgeDemand&) = delete;

  // These three return true if filters() may have changed.
  // Adds the remote filters that a local client's valid, possibly shared, subscription needs.
  // Returns true if filters() may have changed.
  bool want(std::string_view local_filter);
  // Restores a remote filter after a restart or failover. Returns true if filters() may have
  // changed.
  bool keep(std::string_view remote_filter);
  // Ends a scan of the local subscriptions, and forgets the filters that the last kScansKept scans
  // have missed. Returns true if it forgot any.
  bool end_scan();

  [[nodiscard]] DemandedFilters filters() const;

 private:
  struct Line {
    // The remote filters, each with the number of the last scan that found it.
    std::map<std::string, std::uint64_t, std::less<>> seen;

    // Returns whether another filter, seen in scan `since` or later, matches all topics of
    // `filter`. `prefix` holds that filter's first levels, and `rest` the remaining levels of
    // `filter`.
    [[nodiscard]] bool covers(std::string_view filter, std::uint64_t since,
                              const std::string& prefix, LevelsView rest) const;
  };

  bool add(const BridgeTopic& topic, std::string_view remote_filter);

  const std::vector<BridgeTopic> demand_rows_;
  const std::vector<BridgeTopic> fixed_rows_;  // The incoming lines without `demand`.
  const BridgeLineIndex by_local_filter_{demand_rows_, BridgeDirection::out};
  const BridgeLineIndex by_remote_filter_{demand_rows_, BridgeDirection::in};
  const BridgeLineIndex fixed_{fixed_rows_, BridgeDirection::in};
  std::map<const BridgeTopic*, Line> lines_;  // The keys point into `demand_rows_`.
  std::uint64_t scan_ = 1;
};

}  // namespace tandemq
