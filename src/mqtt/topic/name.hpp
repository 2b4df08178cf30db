// The rules for topic names and topic filters: which are valid, how a shared filter is composed,
// and which filter matches which name. The codec has already checked the UTF-8. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

struct TopicLimits {
  std::uint32_t levels_max = 200;
  std::uint32_t size_max = 65535;
};

// Returns whether `topic` is a well-formed topic name within the limits.
bool is_valid_name(std::string_view topic, const TopicLimits& limits = {});

// Returns whether `filter` is well-formed and within the limits. For a shared subscription, call
// split_shared() first and pass the inner filter.
bool is_valid_filter(std::string_view filter, const TopicLimits& limits = {});

// Returns whether the text contains '+' or '#'.
bool has_wildcard(std::string_view filter);

// Returns true for topics that no client, bridge, will, import or operator may publish to: $share/,
// $sparkplug/, $bridge/ (the state of bridges), $sink/ (the positions of sinks) and $SYS. The
// exception is $SYS/broker/connection/ID/state, where a Mosquitto publishes whether its bridge is
// connected. An import may restore queued client events (broker/clients/presence.hpp).
bool is_reserved(std::string_view topic);
inline constexpr std::string_view kReservedTopicError =
    "clients cannot publish to $SYS, $share, $bridge, $sink or $sparkplug, except to "
    "$SYS/broker/connection/ID/state";

// The prefix of the client ids of this broker's bridges. No other client may use it.
inline constexpr std::string_view kBridgePrefix = "$bridge/";

// The prefix of the client ids of sinks, which link the broker to a database or to Kafka. See
// broker/clients/trust.hpp.
inline constexpr std::string_view kSinkPrefix = "$sink/";
inline constexpr std::string_view kSinkUser = "tandemq-sink";  // The sink's Unix user.

inline bool is_bridge_or_sink(std::string_view client_id) {
  return client_id.starts_with(kBridgePrefix) || client_id.starts_with(kSinkPrefix);
}

// The two parts of "$share/GROUP/FILTER"; both point into the text they were split from.
struct SharedFilter {
  std::string_view group;
  std::string_view filter;
};

// Returns whether the filter begins with "$share/". It may still be malformed; see split_shared().
bool is_shared(std::string_view filter);

// Splits a shared filter. Returns nothing if it is not shared, has a malformed ShareName, or has no
// filter after the name [MQTT-4.8.2-1] [MQTT-4.8.2-2].
std::optional<SharedFilter> split_shared(std::string_view filter);

inline constexpr std::string_view kQueuePrefix = "$queue/";
// Turns EMQX's "$queue/FILTER" into "$share/$queue/FILTER", and returns other filters unchanged.
// The State gets only the long form, which earlier versions also treat as shared.
std::string expand_queue(std::string filter);

// Returns whether the filter matches the topic. Both must be valid, and the filter not shared.
bool matches(std::string_view filter, std::string_view topic);

// Returns the filter that matches exactly the topics that both filters match, or nothing if there
// are no such topics. Both filters must be valid and not shared.
std::optional<std::string> intersection(std::string_view first, std::string_view second);

// Iterates over the levels of a name or filter, including empty ones: "/a" has the levels "" and
// "a". The text must outlive the view.
class LevelsView {
 public:
  explicit LevelsView(std::string_view text, std::size_t start = 0) : text_(text), next_(start) {}

  bool at_end() const { return next_ > text_.size(); }
  // Returns the offset of the next level, or text.size() + 1 at the end. It is valid as `start`.
  std::size_t position() const { return next_; }
  // Returns the next level and advances. Must not be called at the end.
  std::string_view next();

 private:
  std::string_view text_;
  std::size_t next_;
};

}  // namespace tandemq
