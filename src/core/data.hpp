// Data: the contents of data.dir: the store, the State recovered from it, and node.state. Owned by
// main until Node takes it over.
#pragma once

#include "base/result.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "config/config.hpp"
#include "core/log.hpp"
#include "replication/log_rescue.hpp"
#include "replication/node_state.hpp"
#include "session/state.hpp"
#include "store/rocks_store.hpp"
#include "store/store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace tandemq {

struct Data {
  std::unique_ptr<Store> store;
  RocksStore* on_disk = nullptr;  // The same store.
  std::unique_ptr<State> state;   // Refers to nothing of the store.
  Position position;              // Where the log ends.
  Lsn tables_at = 0;
  NodeState node;
  ClientNotes notes{};        // Until this node leads: of the primary.
  bool restored = false;      // From a backup, and the operator has not decided yet.
  std::string bridge_file{};  // Its text when this node last applied it, or passed it over.
  std::string missing{};      // A summary of the damage that a repair has left out. Empty: none.
  // The log of the damaged store. Null unless node.damage is `incomplete`. May refer to `store`.
  std::unique_ptr<const LogRescue> rescue{};
};

// Moves the damaged store to a directory of data.dir/quarantine that only an operator deletes, or
// links the store in use there. Returns the directory.
Result<std::string> quarantine_damaged_store(const Data& data, const std::string& data_dir);

// Sets Data::bridge_file, also on the disk.
Result<void> save_bridge_file(Data& data, const std::string& directory, const std::string& text);

// Removes the mark of a restored backup, when the operator has decided or this node leads.
Result<void> end_restore(Data& data, const std::string& directory);

// An empty node.id becomes the name that data.dir belongs to, or that of the host.
void set_default_node_id(Config& config);

// Opens data.dir and recovers. The data of another node.id or cluster.id are refused, unless they
// hold no session and no message: a broker may have run before it was configured. For a single
// node damage is an error, which says what to do, unless `repair` or store.on_damage wants it set
// aside. A node with a peer always sets it aside, after it has noted in node.state that its data
// are incomplete. If a full sync has been taken, it replaces the store first. A slow recovery
// reports to `progress`.
Result<Data> open_data(const Config& config, bool repair, spdlog::logger& log,
                       const std::function<void(const std::string&)>& progress);

}  // namespace tandemq
