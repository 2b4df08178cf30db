// bridge_topics: the names that a topic has on the two sides of a bridge. Of the rows that carry it
// in that direction the first one that matches decides. Pure functions.
#pragma once

#include "bridge/bridge_settings.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline bool goes_out(const BridgeTopic& row) {
  return row.direction != BridgeDirection::in;
}
inline bool comes_in(const BridgeTopic& row) {
  return row.direction != BridgeDirection::out;
}

struct CarriedTopic {
  std::string topic;                 // On the other side.
  const BridgeTopic* row = nullptr;  // Of those that were given.
};

// Nothing: no row carries it.
std::optional<CarriedTopic> to_remote_topic(const std::vector<BridgeTopic>& rows,
                                            std::string_view local_topic);
std::optional<CarriedTopic> to_local_topic(const std::vector<BridgeTopic>& rows,
                                           std::string_view remote_topic);

// The rows that come in and share topics with this filter of the other site, directly or through
// another such row. Its own row is among them.
std::vector<const BridgeTopic*> overlapping_rows(const std::vector<BridgeTopic>& rows,
                                                 std::string_view remote_filter);

// Returns true for text with control characters or Unicode non-characters, which a broker may
// refuse (MQTT 1.5.4). It also returns true for a few harmless characters.
bool has_doubtful_character(std::string_view text);

// For an operator: what becomes of a message to this topic, published here and published there.
std::vector<std::string> explain_topic(const std::vector<BridgeTopic>& rows,
                                       std::string_view topic);

}  // namespace tandemq
