// SparkplugView lists the hosts, edge nodes and devices that this primary has seen. It is derived
// from messages and wills, so it is not replicated. Plain values in BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

namespace tandemq {

struct SparkplugDevice {
  bool online = false;
  bool is_old = false;  // Whether its node has published a birth after the device's own.
  Instant since;
  Instant birth_at;
  Instant data_at;
};

struct SparkplugNode {
  enum class Phase : std::uint8_t {
    offline,
    awaited,    // The node lost its connection in the takeover, and its NDEATH waits.
    connected,  // The node has published no birth on this connection.
    online,
  };

  Phase phase = Phase::offline;
  std::optional<std::uint8_t> next_seq;
  ConnectionId connection = ConnectionId::none;
  Instant since;  // The start of the phase. This time and the next two are zero if unknown.
  Instant birth_at;
  Instant data_at;
  std::string data_topic;  // The node's NDATA topic.
  std::string client_id;   // An excerpt.
  // A host that received the birth (without hosts, any subscriber), or empty.
  std::string birth_seen_by;
  std::optional<std::uint64_t> bd_seq;  // The bdSeq of the birth.
  std::uint64_t gaps = 0;
  std::uint64_t rebirths = 0;    // The rebirth requests from hosts and the broker.
  std::uint64_t unreadable = 0;  // The payloads without a seq.
  std::map<std::string, SparkplugDevice, std::less<>> devices;
};

struct SparkplugHost {
  // The progress of a host that has returned after a takeover.
  struct CatchUp {
    std::size_t filters = 0;  // The number of its subscriptions at the last tick.
    Instant subscribed_at;    // The time when that number last changed.
    bool has_said_online = false;
    bool has_skipped = false;  // Whether a note was skipped for lack of a subscription.
    std::string after;         // The topic of the last note that was handled.
  };

  ConnectionId connection = ConnectionId::none;
  bool has_will = false;  // The connection has the will on this topic, and may publish to it.
  bool says_online = false;
  std::uint8_t priority_connects = 0;  // The CONNECTs that went to the front of the ConnectQueue.
  Instant since;
  std::string client_id;  // An excerpt.
  CatchUp catch_up;
};

struct SparkplugView {
  static constexpr std::size_t kHostsMax = 100;
  static constexpr std::size_t kEntriesMax = 100'000;  // The limit for nodes and devices together.
  static constexpr std::size_t kTopicBytesMax = 255;   // Longer topics are only routed.

  std::map<std::string, SparkplugHost, std::less<>> hosts;  // By STATE topic.
  std::map<std::string, SparkplugNode, std::less<>> nodes;  // By "GROUP/NODE".
  // The node that each connection last published for. It saves a search by name for each NDATA.
  std::unordered_map<ConnectionId, SparkplugNode*> by_connection;
  std::size_t entries = 0;
  bool is_full = false;  // A node or a device was left out.
  // The number of nodes that lost their connection in the takeover, and the names of those whose
  // next birth has not reached a host yet.
  std::size_t lost_count = 0;
  std::set<std::string, std::less<>> missing;
  // The latest time in a note of an earlier primary, whose clock may be ahead.
  Instant inherited_until;
};

}  // namespace tandemq
