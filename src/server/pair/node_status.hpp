// NodeStatus: the state of a node and of its pair at one moment. The core thread builds it, and any
// thread may then render it as JSON, metrics or health. Plain values; each string_view refers to a
// string literal.
#pragma once

#include "base/ids.hpp"
#include "base/json.hpp"
#include "base/time.hpp"
#include "failover/verdict.hpp"
#include "failover/vip/vip_tracker.hpp"
#include "failover/witness/witness_record.hpp"
#include "replication/protocol.hpp"
#include "server/net/relay/relay_stats.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The progress of a full sync.
struct SnapshotStatus {
  SnapshotBegin begin;
  std::uint64_t rows = 0;  // The number of rows received so far.
  Milliseconds elapsed{};
};

// The problems that the sinks beside a standby report, by client id.
using SinkProblems = std::map<std::string, std::string>;

struct PeerStatus {
  std::string address;
  std::string node;  // The peer's node.id; empty before the first connection.
  bool connected = false;
  std::string_view role = "unknown";
  Lsn lsn = 0;  // The last known end of the peer's log.
  bool in_sync = false;
  std::optional<Milliseconds> seen_ago{};  // The time since the primary's last frame; standby only.
  std::optional<std::string> version{};    // The peer's version. If set, clock_offset is valid.
  Milliseconds clock_offset{};
  std::optional<bool> vip_assigned{};  // Whether the peer has the virtual IP, if known.
  std::vector<std::string> different_settings;
  std::string problem;           // The reason why there is no connection, or no full sync.
  SinkProblems sink_problems{};  // Empty without a connection.
  std::string duplicate{};  // The host of a second machine that claims to be the peer, or empty.
  std::string blocked_ports{};  // See PairStatus::blocked_ports. Empty without a connection.
};

struct ReplicationStatus {
  struct Leading {
    Lsn committed = 0;
    std::string_view acknowledges;
    std::uint64_t lag_bytes = 0;
    Milliseconds lag_time{};
    Milliseconds hold_down_left{};  // See Feed::Status.
  };
  std::string_view mode;
  std::optional<Leading> leading{};  // Empty unless this node is the primary.
  bool outdated = false;
  std::string_view phase;
  std::uint64_t lag_records = 0;
  std::optional<SnapshotStatus> full_sync{};
  // The state of a damaged standby's full sync: "waiting" or "running". Otherwise empty.
  std::string resync{};
};

struct FollowerStatus {  // A follower at another site, as the primary sees it.
  std::string node;
  std::string address;
  std::string version;
  bool connected = false;
  bool in_sync = false;          // Whether it has caught up with the commits, and may be promoted.
  bool full_sync = false;        // Whether a full sync is under way.
  std::uint64_t full_syncs = 0;  // The number of full syncs begun; a resumed one counts once.
  std::uint64_t full_sync_rows = 0;  // The rows that it has stored in the latest full sync.
  Lsn lsn = 0;
  std::uint64_t lag_records = 0;
  std::uint64_t lag_bytes = 0;
  Milliseconds lag_time{};  // The age of the oldest record that it lacks.
  Milliseconds seen_ago{};
  // The term in which it is a second primary; 0: it is not one.
  std::uint64_t promoted_in_term = 0;
  std::string duplicate{};  // The host of a second machine with its node.id, or empty.
};

struct TickleStatus {  // The tickle ACKs that make the previous primary's clients reconnect.
  std::string reason;  // The reason why they are disabled; empty if they are enabled.
  std::uint64_t sent = 0;
  std::optional<std::size_t> clients_known{};  // The number of the primary's clients; standby only.
};

struct TakeoverStatus {    // See OutageWatch::Outage.
  std::int64_t at_ms = 0;  // The end of the outage.
  Milliseconds downtime{};
  std::string text{};
};

struct FailoverStatus {
  std::string_view role;
  std::string_view policy;
  std::int64_t since_ms = 0;  // The time of the last role change, in ms since the epoch.
  std::string event;
  std::string reason;
  std::optional<TakeoverStatus> last_takeover{};
  std::string if_peer_dies;
  bool serves_if_peer_dies = false;
  Milliseconds takeover_time{};  // See failover::takeover_time().
  TickleStatus tickle_acks;
  std::string waiting_for;  // See failover::wait_reason().
  failover::Verdict verdict{};
  bool has_second_path = false;
  // The age of the last heartbeat, if any has arrived.
  std::optional<Milliseconds> second_path_age{};
  std::string silent_path{};  // "FROM to TO" if UDP heartbeats get no replies; otherwise empty.
  std::optional<bool> gateway_reachable{};  // Empty without failover.gateway.
  std::optional<Milliseconds> gateway_age{};
  std::string_view client_network;
  // The result of PortProbe for both nodes: "open", "blocked" or "unknown". Empty without probes.
  std::string client_ports{};
};

struct WitnessStatus {
  bool available = false;
  bool writable = true;
  std::optional<Milliseconds> age{};  // The age of the last response, if there was one.
  std::string problem;
  std::optional<WitnessRecord> record{};
  std::string address{};  // witness.address; empty unless the witness is built in.
};

struct ServiceStatus {  // The Service of vip.kubernetes_service.
  std::string name;
  std::string selected_pod;  // The pod in its selector as last seen; empty if none is known.
  bool confirmed = false;    // Whether this primary has seen its own pod and term there.
  std::string problem;       // The last error, or why the selector is not confirmed.
};

struct PairStatus {
  PeerStatus peer;
  ReplicationStatus replication;
  FailoverStatus failover;
  std::string vip_address;                 // The value of vip.address; empty if it is not set.
  std::optional<bool> vip_assigned{};      // Whether this node has the virtual IP, if known.
  failover::VipReport vip_report{};        // The results of vip.command.
  std::string keepalived_fault{};          // See KeepalivedWatch::fault().
  std::optional<WitnessStatus> witness{};  // Empty without a witness.
  std::optional<ServiceStatus> service{};  // Empty without vip.kubernetes_service.
  std::string kubernetes_error{};          // The failure of a request for the Lease or the Service.
  bool blocked_only_by_api = false;        // See failover::is_blocked_only_by_api().
  // A message for each bridge site that the standby cannot reach. Both nodes report them.
  std::vector<std::string> unreachable_sites{};
  std::vector<FollowerStatus> followers{};  // The followers; primary only.
  std::string follower_listen;              // The value of follower.listen; empty if it is not set.
  bool is_follower = false;           // Whether this node is a follower, or was one until promoted.
  std::string other_primary{};        // The node that is also a primary, at another site.
  std::optional<RelayStats> relay{};  // Empty unless this node or its primary has failover.relay.
  // This node's client ports that the peer cannot reach, such as "port 1883 (192.0.2.1)", or "".
  std::string blocked_ports{};
  // The MAC addresses of other hosts that use a virtual IP address, by address; primary only.
  std::map<std::string, std::string> vip_conflicts{};
};

struct NodeStatus {
  bool leads = false;  // Whether this node is the primary, and is not about to stop.
  std::string node;
  std::string cluster;
  std::uint64_t term = 0;
  Lsn lsn = 0;
  std::size_t persistent_sessions = 0;
  std::string memory_pressure;                 // The level of memory pressure; primary only.
  std::optional<PairStatus> pair{};            // Empty without a peer.
  std::string store_damage{};                  // The damage found in the store; empty: none.
  std::optional<Milliseconds> scrubbed_ago{};  // The time since the last complete scrub, if any.
  Milliseconds disk_stalled_for{};             // See DiskGuard::stalled_for().
};

Json to_json(const WitnessStatus& witness);
Json to_json(const NodeStatus& status);
// Returns only the fields that say which node serves, and whether the other one can take over.
Json to_brief_json(const NodeStatus& status);

}  // namespace tandemq
