// Maps topics between the local and the remote side of a bridge. The first topic line that matches
// in the given direction applies. Pure functions; any thread.
#pragma once

#include "bridge/bridge_settings.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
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

// BridgeLineIndex finds the topic lines of one direction without reading them all. It holds the
// local filters of outgoing lines, or the remote filters of incoming ones. The lines must outlive
// it. The trees in src/mqtt/topic cannot compare two filters, and RuleTree keeps one line per
// filter.
class BridgeLineIndex {
 public:
  using Predicate = std::function<bool(const BridgeTopic&)>;
  // A summary of lines that share topics.
  struct Overlap {
    std::size_t lines = 0;
    std::uint8_t qos_max = 0;
    bool has_outgoing = false;

    void add(const Overlap& more);
  };

  // `direction` is either `in` or `out`.
  BridgeLineIndex(const std::vector<BridgeTopic>& rows, BridgeDirection direction);

  // Returns whether a single line matches all topics of the filter.
  bool covers(std::string_view filter) const;
  // Returns whether any line shares topics with the filter.
  bool overlaps(std::string_view filter) const;
  // Returns the topic's name on the receiving side, or nothing if no line matches it.
  std::optional<CarriedTopic> translate(std::string_view topic) const;
  // Renames the Response Topic of a request that travels against the direction of these lines, so
  // that they carry the reply to the original name. Changes nothing if no line can do that.
  void map_response_topic(mqtt::Properties& request) const;
  // Returns the lines that share topics with the filter, in any order.
  std::vector<const BridgeTopic*> overlapping_rows(std::string_view filter) const;
  // Summarises the lines that share topics with the filter, directly or through another such line.
  // The filter's own line is included.
  Overlap overlap_of(std::string_view filter);

 private:
  struct Branch {
    std::map<std::string, std::size_t, std::less<>> children;  // Indexes into `branches_`.
    std::vector<const BridgeTopic*> rows;
  };

  std::string source_filter(const BridgeTopic& row) const {
    return (is_outgoing_ ? row.local_prefix : row.remote_prefix) + row.filter;
  }
  // Returns a name that translate() turns into `topic`, or nothing if there is none.
  std::optional<std::string> source_of(std::string_view topic) const;
  // Returns whether `test` holds for a line that may cover the filter or, with `includes_narrower`,
  // may overlap it.
  bool any_candidate(std::string_view filter, bool includes_narrower, const Predicate& test) const;
  // Returns the index in `groups_` of the lines that are connected to this one by shared topics.
  std::size_t group_of(const BridgeTopic* row);

  const std::vector<BridgeTopic>& rows_;
  bool is_outgoing_;
  std::vector<Branch> branches_;  // A tree of topic levels, whose root comes first.
  std::vector<Overlap> groups_;   // The groups that have been needed so far.
  std::map<const BridgeTopic*, std::size_t> group_by_row_;
};

// Returns true for text with control characters or Unicode non-characters, which a broker may
// refuse (MQTT 1.5.4). It also returns true for a few harmless characters.
bool has_doubtful_character(std::string_view text);

// Returns two lines for an operator, which say where a message with this topic goes when it is
// published locally and remotely.
std::vector<std::string> explain_topic(const std::vector<BridgeTopic>& rows,
                                       std::string_view topic);

}  // namespace tandemq
