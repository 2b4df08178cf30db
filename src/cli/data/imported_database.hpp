// ImportedDatabase lists the sessions and retained messages that one Mosquitto database has
// brought. The lists are saved in data.dir, so that a later import of the same database can remove
// whatever Mosquitto has lost in between. The functions block the main thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/client.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>

namespace tandemq {

struct ImportedDatabase {
  // The database's time. Its sessions were opened at this time, and none of its messages is newer.
  Instant written_at{};
  std::set<std::string> clients{};
  std::set<std::string> topics{};
};
using ImportedDatabases = std::map<std::string, ImportedDatabase>;  // By absolute path.

// Returns the saved lists, which are empty before the first import.
Result<ImportedDatabases> read_imported_databases(const std::string& data_dir);
Result<void> save_imported_databases(const std::string& data_dir, const ImportedDatabases& all);

// Deletes the listed items from a running broker, and returns their number. Keeps the sessions of
// connected clients, and the items that clients have replaced since the import.
Result<std::size_t> remove_imported(const AdminClient& client, const ImportedDatabase& items);

}  // namespace tandemq
