// NodeStatus: the state of a node and of its pair at one moment, as values: made once by the core
// thread, then printed as JSON, as metrics and as health. Plain values; any thread.
#pragma once

#include "base/ids.hpp"
#include "base/json.hpp"
#include "base/time.hpp"
#include "failover/verdict.hpp"
#include "failover/witness/witness_record.hpp"
#include "replication/protocol.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Times are milliseconds before now. Names are those of the code, and live as long as it.
struct SnapshotStatus {  // A full sync under way.
  SnapshotBegin begin;
  std::uint64_t rows = 0;  // Taken.
  Milliseconds elapsed{};
};

struct PeerStatus {
  std::string address;
  std::string node;  // Its node.id. Empty: there was no connection yet.
  bool connected = false;
  std::string_view role = "unknown";
  Lsn lsn = 0;  // The end of its log, as far as it is known.
  bool in_sync = false;
  std::optional<Milliseconds> seen_ago{};  // Of a standby that has had a primary.
  std::optional<std::string> version{};    // It has said so, and with it its clock.
  Milliseconds clock_offset{};
  std::optional<bool> vip_assigned{};  // The virtual IP.
  std::vector<std::string> different_settings;
  std::string problem;  // Why there is no connection, or no full sync.
};

struct ReplicationStatus {
  struct Leading {
    Lsn committed = 0;
    std::string_view acknowledges;
    std::uint64_t lag_bytes = 0;
    Milliseconds lag_time{};
  };
  std::string_view mode;
  std::optional<Leading> leading{};  // None: this node does not lead.
  bool outdated = false;
  std::string_view phase;
  std::uint64_t lag_records = 0;
  std::optional<SnapshotStatus> full_sync{};
  // Of a damaged node that does not lead: its full sync is "waiting" or "running". Otherwise empty.
  std::string resync{};
};

struct FollowerStatus {  // At another site, as the node that leads sees it.
  std::string node;
  std::string address;
  std::string version;
  bool connected = false;
  bool in_sync = false;              // It may be promoted: it has had all that was committed.
  bool full_sync = false;            // A full sync is under way.
  std::uint64_t full_syncs = 0;      // The number that have begun. A resumed one counts once.
  std::uint64_t full_sync_rows = 0;  // The rows of the latest one that the follower has stored.
  Lsn lsn = 0;
  std::uint64_t lag_records = 0;
  std::uint64_t lag_bytes = 0;
  Milliseconds lag_time{};  // The age of the oldest record that it lacks.
  Milliseconds seen_ago{};
  std::uint64_t promoted_in_term = 0;  // It leads in this one, beside this node. 0: it does not.
};

struct TickleStatus {  // Of the clients of the node that led before.
  std::string reason;  // Empty: they are woken.
  std::uint64_t sent = 0;
  std::optional<std::size_t> clients_known{};  // Of a standby.
};

struct TakeoverStatus {  // Of this node, the last one.
  std::int64_t at_ms = 0;
  Milliseconds downtime{};  // See failover::RoleEvent.
};

struct FailoverStatus {
  std::string_view role;
  std::string_view policy;
  std::int64_t since_ms = 0;  // The time of day.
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
  std::optional<Milliseconds> second_path_age{};  // None: nothing has come on it.
  std::optional<bool> gateway_reachable{};        // None: there is no failover.gateway.
  std::optional<Milliseconds> gateway_age{};
  std::string_view client_network;
};

struct WitnessStatus {
  bool available = false;
  bool writable = true;
  std::optional<Milliseconds> age{};  // None: it has never answered.
  std::string problem;
  std::optional<WitnessRecord> record{};
};

struct PairStatus {
  PeerStatus peer;
  ReplicationStatus replication;
  FailoverStatus failover;
  std::string vip_address;                 // Empty: there is none.
  std::optional<bool> vip_assigned{};      // None: that cannot be seen.
  std::optional<WitnessStatus> witness{};  // None: there is none.
  // Other sites of bridges, by the standby, whichever node it is: a sentence each.
  std::vector<std::string> unreachable_sites{};
  std::vector<FollowerStatus> followers{};  // Of a node that leads.
  std::string follower_listen;              // follower.listen; empty: there are none.
  bool is_follower = false;                 // At another site, or was one until it was promoted.
  std::string other_primary{};              // The node that leads, too, at another site.
};

struct NodeStatus {
  bool leads = false;  // And is not about to stop.
  std::string node;
  std::string cluster;
  std::uint64_t term = 0;
  Lsn lsn = 0;
  std::size_t persistent_sessions = 0;
  std::string memory_pressure;                 // Of a node that leads.
  std::optional<PairStatus> pair{};            // None: there is no peer.
  std::string store_damage{};                  // Empty: none is known.
  std::optional<Milliseconds> scrubbed_ago{};  // The end of the last complete scrub, if any.
  Milliseconds disk_stalled_for{};             // See DiskGuard::stalled_for().
};

Json to_json(const WitnessStatus& witness);
Json to_json(const NodeStatus& status);

}  // namespace tandemq
