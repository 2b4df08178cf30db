// Data: the contents of data.dir: the store, the State recovered from it, and node.state. serve()
// opens it and lends it to Node; core thread.
#pragma once

#include "base/result.hpp"
#include "broker/telemetry/client_notes.hpp"
#include "config/config.hpp"
#include "replication/log_rescue.hpp"
#include "replication/node_state.hpp"
#include "server/core/log.hpp"
#include "storage/state/state.hpp"
#include "storage/store/rocks_store.hpp"
#include "storage/store/store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace tandemq {

struct Data {
  std::unique_ptr<Store> store;
  RocksStore* on_disk = nullptr;  // `store` as its concrete type.
  std::unique_ptr<State> state;   // Holds no reference to the store.
  Position position;              // The end of the log.
  Lsn tables_at = 0;
  NodeState node;
  ClientNotes notes{};    // On a standby, its copy of the primary's notes.
  bool restored = false;  // The data come from a backup, and await 'promote --force' or 'demote'.
  std::string missing{};  // A summary of the data that a repair has dropped, or empty.
  // The log of the damaged store. Null unless node.damage is `incomplete`. May refer to `store`.
  std::unique_ptr<const LogRescue> rescue{};
  // A switchover has ended the Node, and `state` is exactly the result of the log up to `position`.
  bool is_reusable = false;
  // The warnings of the last `tandemqctl doctor`, by check. They are not stored.
  std::map<std::string, std::string> doctor_warnings{};
};

// Preserves the damaged store in a new directory of data.dir/quarantine, which only an operator
// deletes. A store that is still in use is hard-linked there. Returns the directory.
Result<std::string> quarantine_damaged_store(const Data& data, const std::string& data_dir);

// Clears Data::restored and its marker file. Call it once the operator has decided, or this node
// has become the primary.
Result<void> end_restore(Data& data, const std::string& directory);

// Returns the node.id in node.state, or an empty text if that file is missing or unreadable.
std::string stored_node_id(const std::string& data_dir);
// Fills in an empty node.id from node.state, or else from the host name.
void set_default_node_id(Config& config);

// Opens data.dir, installs a completed full sync if there is one, and recovers the State. Data of
// another node.id or cluster.id are refused unless they hold no session or message, because a
// broker may have run before it was configured. On a single node, damage is an error with advice,
// unless `repair` or store.on_damage asks to quarantine it. A node with a peer always quarantines
// it, after marking its data as incomplete in node.state. A slow recovery reports to `progress`.
// `is_member`: the data are those of a node of a pair or a follower, even without node.state.
// `previous` is empty, or the reusable data of the last Node. Unless damage is known, its store and
// State are used again, and nothing is loaded.
Result<Data> open_data(const Config& config, bool repair, Logger& log,
                       const std::function<void(const std::string&)>& progress,
                       bool is_member = false, Data previous = {});

}  // namespace tandemq
