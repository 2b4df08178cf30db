// NodeState: the state of one node that is not replicated, stored in data.dir/node.state: its
// identity, the highest term it has seen, and its last role. The file is replaced atomically
// (temporary file, fsync, rename, fsync of the directory).
//
//   8 bytes "TQNODE" 0 format | fields | u64 checksum of all before
//
// A term is stored here before the node responds to anybody in it. Plain values; owned by NodeFile,
// core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/journal/record.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct NodeState {
  enum class Role : std::uint8_t { standby, primary, solo };  // Solo: a primary without a standby.
  enum class Sync : std::uint8_t {
    none,
    receiving,   // A snapshot is being written to data.dir/store.image.
    installing,  // The snapshot is complete and verified, and is replacing data.dir/store.
    installed,   // The replaced data stay in data.dir/store.old until this node is in sync.
  };
  enum class Damage : std::uint8_t {
    none,
    // Damage was found at run time. The node may lead, and gets a full sync once it follows.
    found,
    incomplete,  // Data are missing: only 'promote --force' lets the node lead.
    refilled,    // A full sync has replaced the damaged data, and the node is not in sync yet.
  };

  std::string cluster;
  std::string node;
  Term term_seen;
  Role role = Role::standby;
  bool outdated = false;  // The primary has continued without this node.
  Sync sync = Sync::none;
  Milliseconds log_ahead{};  // The log's time minus this machine's wall clock.
  // This node is a follower at another site, and `role` is its role as such.
  bool is_follower = false;
  Damage damage = Damage::none;
  Position needed_end{};  // With `incomplete`: the peer may lead if its log reaches this position.
  // This node neither asks the witness nor trusts its record; see failover/rule_change.hpp.
  bool witness_suspended = false;
  bool is_duplicate = false;  // Another machine has the place of this one; see duplicate_watch.hpp.
  bool operator==(const NodeState&) const = default;
};

// Records in `state` that the verified copy of a full sync has replaced the store.
void mark_installed(NodeState& state);

std::string encode(const NodeState& state);
// Parses the contents of node.state. Fails if they are damaged or have another format.
Result<NodeState> decode_node_state(ByteView bytes);

// Reads node.state from `directory`. Returns nothing if the file does not exist. The error names
// the file and the remedy.
Result<std::optional<NodeState>> read_node_state(const std::string& directory);
// Returns whether reading node.state in `directory` gives an I/O error, or bytes that no version
// can have written. A missing file is not damaged.
bool is_node_state_damaged(const std::string& directory);
// Replaces node.state in `directory` atomically. On success, the new contents are durable.
Result<void> write_node_state(const std::string& directory, const NodeState& state);

// Returns a node's number in a Term: a checksum of its node.id, never 0.
std::uint64_t term_number_of(const std::string& node);
// Returns the kernel's ID of the current boot. Fails if it cannot be read.
Result<std::string> boot_id();

}  // namespace tandemq
