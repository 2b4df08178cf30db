// NodeState: what one node knows and the log does not hold, in a small file `node.state` of
// data.dir: its identity, the highest term it has seen, and its last role. Written whole by temp
// file, fsync, rename, fsync of the directory, so that it is the old one or the new one.
//
//   8 bytes "TQNODE" 0 format | fields | u64 checksum of all before
//
// A term stands here before the node answers anybody in it. Plain values; the core's thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "journal/record.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

struct NodeState {
  enum class Role : std::uint8_t { standby, primary, solo };  // Solo: a primary without a standby.
  enum class Sync : std::uint8_t {
    none,
    receiving,   // A snapshot comes into data.dir/store.snapshot.
    installing,  // It is whole and verified, and is being put in the place of data.dir/store.
    installed,   // The data it replaced stand in data.dir/store.old until this node is in sync.
  };
  enum class Damage : std::uint8_t {
    none,
    found,       // At run time. The node may lead, and takes a full sync as soon as it follows.
    incomplete,  // Data are missing: only 'promote --force' lets the node lead.
    refilled,    // A full sync has replaced the damaged data, and the node is not in sync yet.
  };

  std::string cluster;
  std::string node;
  Term term_seen;
  Role role = Role::standby;
  bool outdated = false;  // The primary has gone on without this node.
  Sync sync = Sync::none;
  Milliseconds log_ahead{};  // The time of the log before the wall clock of this machine.
  bool is_follower = false;  // At another site: `role` is what it was since it is one.
  Damage damage = Damage::none;
  Position needed_end{};  // With `incomplete`: the peer may lead if its log reaches this position.
  // This node neither asks the witness nor trusts its record; see failover/rule_change.hpp.
  bool witness_suspended = false;
  bool operator==(const NodeState&) const = default;
};

// Notes that the verified copy of a full sync has replaced the store.
void mark_installed(NodeState& state);

std::string encode(const NodeState& state);
// The error says what is wrong with the bytes.
Result<NodeState> decode_node_state(ByteView bytes);

// Nothing: there is no such file yet. An error names the file and says what to do.
Result<std::optional<NodeState>> read_node_state(const std::string& directory);
// Whether the disk returns an error for the file, or bytes that no version has written.
bool is_node_state_damaged(const std::string& directory);
// Durable when it returns.
Result<void> write_node_state(const std::string& directory, const NodeState& state);

// The number of a node in a Term: a checksum of its node.id, never 0.
std::uint64_t term_number_of(const std::string& node);
// Of this boot of the machine; an error if the kernel does not give it.
Result<std::string> boot_id();

}  // namespace tandemq
