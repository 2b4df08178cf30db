// Facts: what `tandemqctl doctor` has seen of a node, of its machine and of the other node, as
// plain values. What was not to be seen is empty. Collected by cli/doctor/doctor; judged by
// checks.hpp.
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

struct FileFacts {
  bool exists = false;
  bool readable_by_others = false;  // Than its owner.
  std::string unreadable;           // Why, if it cannot be read at all.
};

// Of a listener with TLS.
struct CertificateFacts {
  std::string listener;  // "mqtts://0.0.0.0:8883"
  std::string problem;   // Why tandemqd would not take it; empty: it would.
  Seconds expires_in{};
  std::string key;  // Its file.
  bool key_world_readable = false;
  std::vector<std::string> notes{};  // Warnings of other things, such as a chain with a gap.
};

// A connection of bridge.file.
struct BridgeFacts {
  std::string name;
  std::string address;
  std::string problem;   // Why a file of it cannot be used; empty: all can.
  Seconds expires_in{};  // Of our certificate; 0: there is none.
};

// Settings of the kernel that decide how soon clients are back after a failover. None: it does not
// say, or has no such part.
struct KernelFacts {
  std::optional<std::uint64_t> accept_queue;     // net.core.somaxconn
  std::optional<std::uint64_t> conntrack_count;  // Connections that the firewall knows,
  std::optional<std::uint64_t> conntrack_max;    // and their limit.
  std::optional<std::uint64_t>
      conntrack_tcp_loose;  // nf_conntrack_tcp_loose: also those begun elsewhere.
};

// failover::Verdict, as the status has it.
struct TakeoverFacts {
  std::string state;
  std::string reason;
  std::string remedy;
};

// The time for checking each password of the files in force once, on this machine.
struct ColdStartFacts {
  std::uint64_t users = 0;
  Milliseconds cpu_time{};
  std::uint64_t threads = 1;
};

struct Facts {
  // The settings of the broker, or of a file if none answers.
  std::optional<Config> config;
  std::vector<Finding> config_findings;

  // The broker.
  std::string status_error;  // Why it does not answer; empty: it does.
  std::string version;       // Of tandemqd.
  std::string own_version;
  bool is_primary = false;
  std::string failover_role;  // "paired"; empty: there is no peer.
  std::string phase;          // A standby's replication.phase in the status.
  std::string waiting_for;    // What it lacks, and which command decides; empty: it does not wait.
  bool in_sync = false;
  TakeoverFacts takeover;
  std::uint64_t max_open_files = 0;  // Limit on open files; 0: not known.
  std::uint64_t connections = 0;
  std::uint64_t connections_max = 0;      // 0: not known.
  std::uint64_t connections_refused = 0;  // For lack of places, since it leads.
  std::optional<bool> net_raw;            // It has CAP_NET_RAW.
  std::string memory_pressure;            // "publishers"; empty: not known.
  std::uint64_t memory_max_bytes = 0;
  std::vector<std::string> full_queues;  // The fullest ones; each with whose it is, and since when.
  std::optional<bool> vip_assigned;      // On this machine.
  std::uint64_t idle_sessions = 0;       // Without their client for kIdleSessionAge;
  std::uint64_t idle_messages = 0;       // the messages queued in them,
  std::string idle_client;               // most of them for this one.
  std::optional<std::vector<std::string>>
      problems;                            // That go on, with what to do; none: not known.
  std::optional<Milliseconds> login_wait;  // Of the login that waits longest for its check.
  std::uint64_t repeated_logins = 0;       // So often the same wrong password has come from
  std::string repeated_client;             // this client,
  std::string repeated_user;               // with this user name
  std::string repeated_address;            // and address.
  ColdStartFacts cold_start;

  // The witness, if there is one.
  std::optional<bool> witness_available;
  std::string witness_problem;  // Why not, or what is wrong with its record.

  // The other node.
  bool peer_connected = false;
  bool peer_is_self = false;  // replication.peer is where this node listens.
  std::string peer_problem;   // Why there is no connection to it.
  std::string peer_version;
  std::optional<Milliseconds> clock_offset;  // So much is its clock ahead.
  std::optional<bool> peer_vip_assigned;
  std::vector<std::string> different_settings;  // Their keys.

  // Followers at other sites, of a node that leads.
  struct Follower {
    std::string node;
    bool connected = false;
    std::uint64_t lag_records = 0;
    Milliseconds lag_time{};
    bool is_primary = false;  // An operator has promoted it.
  };
  std::vector<Follower> followers;
  std::string other_primary;  // Of a follower that was promoted: this node leads there, too.

  // The other sites of bridges that the standby does not reach, a sentence each.
  std::vector<std::string> unreachable_sites;

  // The machine.
  bool data_dir_exists = false;
  std::uint64_t disk_free_bytes = 0;
  KernelFacts kernel;
  FileFacts secret;  // replication.secret_file
  FileFacts key;     // replication.tls.key
  std::vector<CertificateFacts> certificates;
  std::vector<BridgeFacts> bridges;
  FileFacts role_directory;   // The directory of vip.role_file,
  FileFacts claim_directory;  // and of vip.claim_file.
  std::string proxy;          // A program that runs here and can forward connections; empty: none.
  bool keepalived_runs = false;
  std::string keepalived_path;
  std::string keepalived_unreadable;  // Why.
  std::optional<KeepalivedFile> keepalived;
};

}  // namespace tandemq::doctor
