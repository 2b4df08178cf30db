// The index of wills that wait after a takeover or a restart, and the outcomes of recent wills. The
// rules are in broker/clients/will.hpp. Plain values in BrokerContext; core thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace tandemq {

// Each entry has a digest of topic and RETAIN, a digest of user and payload, and the client id.
using WaitingWills = std::set<std::tuple<std::uint64_t, std::uint64_t, std::string>>;

struct WillOutcome {
  enum class Fate : std::uint8_t {
    published,
    published_after_takeover,
    client_returned,
    same_will,       // The user has connected with the same will and another client id.
    newer_retained,  // The topic has received a newer retained message.
    node_returned,   // The Sparkplug node has reconnected.
    refused,         // The topic is reserved, or the client may not publish to it.
  };
  static constexpr std::size_t kKeptMax = 10'000;
  static constexpr std::size_t kTextMax = 255;

  Instant at;
  Fate fate{};
  std::string client_id;  // An excerpt, as is the topic.
  std::string topic;
};
using WillOutcomes = std::deque<WillOutcome>;  // Oldest first.

// Returns one line of explanation for each of the last three wills of this client on this topic
// since `since`, oldest first. An empty client id or topic matches any.
std::vector<std::string> explain_wills(const WillOutcomes& outcomes, std::string_view client_id,
                                       std::string_view topic, Instant since, Instant until,
                                       std::string (*show_time)(std::int64_t));

}  // namespace tandemq
