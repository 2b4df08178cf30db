// Maps topics between the local and the remote side of a bridge. The first topic line that matches
// in the given direction applies. Pure functions; any thread.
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
  std::string topic;                 // The topic's name on the receiving side.
  const BridgeTopic* row = nullptr;  // The matching line, which points into the argument.
};

// Returns a local topic's name at the remote broker, or nothing if no outgoing line matches it.
std::optional<CarriedTopic> to_remote_topic(const std::vector<BridgeTopic>& rows,
                                            std::string_view local_topic);
// Returns a remote topic's name at the local broker, or nothing if no incoming line matches it.
std::optional<CarriedTopic> to_local_topic(const std::vector<BridgeTopic>& rows,
                                           std::string_view remote_topic);

// Returns the incoming lines that share topics with a remote filter, directly or through another
// such line. The filter's own line is included.
std::vector<const BridgeTopic*> overlapping_rows(const std::vector<BridgeTopic>& rows,
                                                 std::string_view remote_filter);

// Returns true for text with control characters or Unicode non-characters, which a broker may
// refuse (MQTT 1.5.4). It also returns true for a few harmless characters.
bool has_doubtful_character(std::string_view text);

// Returns two lines for an operator, which say where a message with this topic goes when it is
// published locally and remotely.
std::vector<std::string> explain_topic(const std::vector<BridgeTopic>& rows,
                                       std::string_view topic);

}  // namespace tandemq
