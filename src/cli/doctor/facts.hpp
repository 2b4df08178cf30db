// Facts holds what `tandemqctl doctor` has observed about a node, its machine and its peer, as
// plain values. A value that could not be observed is empty. doctor.cpp collects the facts, and
// checks.hpp evaluates them.
#pragma once

#include "base/time.hpp"
#include "config/config.hpp"
#include "config/finding.hpp"
#include "failover/vip/keepalived_file.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq::doctor {

inline constexpr const char* kIdleSessionAge = "7d";
inline constexpr Seconds kLongKeepAlive = 30s;

struct FileFacts {
  bool exists = false;
  bool readable_by_others = false;  // Whether the group or other users may read it.
  std::string unreadable;           // The error if the file cannot be inspected.
};

// The certificate of a TLS listener.
struct CertificateFacts {
  std::string listener;  // "mqtts://0.0.0.0:8883"
  std::string problem;   // The reason why tandemqd would reject it; empty if none.
  Seconds expires_in{};
  std::string key;  // The path of the private key.
  bool key_world_readable = false;
  std::vector<std::string> notes{};  // Other warnings, such as an incomplete chain.
  Seconds lifetime = Days(365);      // The default is for a broker that does not report it.
};

// One address of a bridge.
struct BridgeFacts {
  std::string name;
  std::string address;
  std::string problem;      // The reason why one of its files is unusable; empty if none.
  Seconds expires_in{};     // The time until the client certificate expires; 0 if there is none.
  Milliseconds lifetime{};  // The lifetime of that certificate.
};

// The kernel settings that affect how soon clients reconnect after a failover. A value is nullopt
// if the kernel does not expose it.
struct KernelFacts {
  std::optional<std::uint64_t> accept_queue;     // net.core.somaxconn
  std::optional<std::uint64_t> conntrack_count;  // The connections that the firewall tracks.
  std::optional<std::uint64_t> conntrack_max;    // The limit on tracked connections.
  // Nonzero if the firewall also tracks connections that began on another machine.
  std::optional<std::uint64_t> conntrack_tcp_loose;
  std::optional<std::uint64_t> neighbours_v4{};  // net.ipv4.neigh.default.gc_thresh3
  std::optional<std::uint64_t> neighbours_v6{};
};

// The failover.verdict of the status: whether the standby could take over.
struct TakeoverFacts {
  std::string state;
  std::string reason;
  std::string remedy;
};

// The estimated cost of checking every user's password once on this machine.
struct ColdStartFacts {
  std::uint64_t users = 0;
  Milliseconds cpu_time{};
  std::uint64_t threads = 1;
};

struct Facts {
  // The settings of the broker, or of a file if the broker does not respond.
  std::optional<Config> config;
  std::vector<Finding> config_findings;

  // The broker.
  std::string status_error;  // The error of `status`; empty if the broker responds.
  std::string version;       // The version of tandemqd.
  std::string own_version;
  bool is_primary = false;
  std::string failover_role;  // For example "paired"; empty without a peer.
  std::string phase;          // A standby's replication.phase in the status.
  std::string waiting_for;    // The condition that the node waits for, with advice; may be empty.
  bool in_sync = false;
  TakeoverFacts takeover;
  std::uint64_t max_open_files = 0;          // The limit on open files; 0 if unknown.
  std::uint64_t processors = 0;              // The processors that tandemqd may use; 0 if unknown.
  std::uint64_t memory_available_bytes = 0;  // The limit of its cgroup or machine; 0 if unknown.
  std::uint64_t clients = 0;         // The clients that may connect at once, also after a takeover.
  std::optional<bool> net_raw;       // Whether tandemqd has CAP_NET_RAW.
  std::optional<bool> vip_assigned;  // Whether this machine has the virtual IP.
  std::string vip_location;          // "here" or "elsewhere" if vip.command has found that out.
  std::string vip_problem;           // The fault of vip.command or the Service, if any.
  std::uint64_t idle_sessions = 0;   // The sessions unused for kIdleSessionAge.
  std::uint64_t idle_messages = 0;   // The messages queued in those sessions.
  std::string idle_client;           // The idle client with the most messages.
  // A message for each unresolved problem; nullopt if unknown.
  std::optional<std::vector<std::string>> problems;
  ColdStartFacts cold_start;
  // The connected clients whose Keep Alive is 0 or above kLongKeepAlive; nullopt if not counted.
  std::optional<std::uint64_t> long_keep_alives;
  std::string long_keep_alive_client;  // The client id of one of them.

  // The witness, if there is one.
  std::optional<bool> witness_available;
  std::string witness_problem;  // The reason why it is unavailable, or the fault in its record.

  // The other node.
  bool peer_connected = false;
  bool peer_is_self = false;  // Whether replication.peer is this node's own address.
  std::string peer_problem;   // The reason why the peer is not connected.
  std::string peer_version;
  std::optional<Milliseconds> clock_offset;  // The peer's clock minus this node's.
  std::optional<bool> peer_vip_assigned;
  std::vector<std::string> different_settings;  // The keys whose values differ on the peer.

  // A follower at another site, as the primary sees it.
  struct Follower {
    std::string node;
    bool connected = false;
    std::uint64_t lag_records = 0;
    Milliseconds lag_time{};
    bool is_primary = false;  // Whether an operator has promoted it.
  };
  std::vector<Follower> followers;
  // On a promoted follower, the node that is also primary at the old site.
  std::string other_primary;

  // The machine.
  bool data_dir_exists = false;
  std::uint64_t disk_free_bytes = 0;
  KernelFacts kernel;
  FileFacts secret;  // replication.secret_file
  FileFacts key;     // replication.tls.key
  std::vector<CertificateFacts> certificates;
  std::vector<BridgeFacts> bridges;
  FileFacts role_directory;   // The directory of vip.role_file.
  FileFacts claim_directory;  // The directory of vip.claim_file.
  std::string proxy;          // The name of a proxy that runs here; empty if none.
  bool keepalived_runs = false;
  std::string keepalived_path;
  // The error from reading keepalived_path; empty if a container is not expected to have the file.
  std::string keepalived_unreadable;
  std::optional<KeepalivedFile> keepalived;
};

}  // namespace tandemq::doctor
