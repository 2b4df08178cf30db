// SparkplugView: the hosts, edge nodes and devices that this primary has seen. It is derived from
// messages and wills, so it is not replicated. Plain values in BrokerContext; core thread.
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
  bool is_old = false;  // Its node has published a birth after that of the device.
  Instant since;
  Instant birth_at;
  Instant data_at;
};

struct SparkplugNode {
  enum class Phase : std::uint8_t {
    offline,
    awaited,    // It lost its connection in the takeover, and its NDEATH waits.
    connected,  // Without a birth on this connection.
    online,
  };

  Phase phase = Phase::offline;
  std::optional<std::uint8_t> next_seq;
  ConnectionId connection = ConnectionId::none;
  Instant since;  // Of the phase. This time and the next two are zero if unknown.
  Instant birth_at;
  Instant data_at;
  std::string data_topic;               // Of its NDATA.
  std::string client_id;                // An excerpt.
  std::string birth_seen_by;            // A host; without hosts, any subscriber. Empty: none.
  std::optional<std::uint64_t> bd_seq;  // Of its birth.
  std::uint64_t gaps = 0;
  std::uint64_t rebirths = 0;    // Requests, by hosts and by the broker.
  std::uint64_t unreadable = 0;  // Payloads without a seq.
  std::map<std::string, SparkplugDevice, std::less<>> devices;
};

struct SparkplugHost {
  // Of a host that has returned after a takeover.
  struct CatchUp {
    std::size_t filters = 0;  // Its subscriptions at the last tick,
    Instant subscribed_at;    // and since when their number is the same.
    bool has_said_online = false;
    bool has_skipped = false;  // It had no subscription for some news.
    std::string after;         // The topic of the last note that was handled.
  };

  ConnectionId connection = ConnectionId::none;
  bool has_will = false;  // The connection has the will on this topic, and may publish to it.
  bool says_online = false;
  std::uint8_t priority_connects = 0;  // At the front of the ConnectQueue.
  Instant since;
  std::string client_id;  // An excerpt.
  CatchUp catch_up;
};

struct SparkplugView {
  static constexpr std::size_t kHostsMax = 100;
  static constexpr std::size_t kEntriesMax = 100'000;  // Nodes and devices.
  static constexpr std::size_t kTopicBytesMax = 255;   // Longer topics are only routed.

  std::map<std::string, SparkplugHost, std::less<>> hosts;  // By STATE topic.
  std::map<std::string, SparkplugNode, std::less<>> nodes;  // By "GROUP/NODE".
  // The node that a connection has published for last. It spares NDATA the search by name.
  std::unordered_map<ConnectionId, SparkplugNode*> by_connection;
  std::size_t entries = 0;
  bool is_full = false;  // A node or a device was left out.
  // The nodes that lost their connection in the takeover, and those of them whose next birth has
  // not reached a host yet.
  std::size_t lost_count = 0;
  std::set<std::string, std::less<>> missing;
  Instant inherited_until;  // The latest time in a note of an earlier primary, whose clock may be
                            // ahead.
};

}  // namespace tandemq
