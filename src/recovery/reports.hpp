// Builds the JSON responses of the commands for the store and its backups. Pure functions; any
// thread.
#pragma once

#include "base/json.hpp"
#include "recovery/restore.hpp"
#include "recovery/verify.hpp"
#include "store/rocks_store.hpp"

namespace tandemq {

Json to_json(const StoreInfo& info, Lsn tables_at);
Json to_json(const Verification& verification);
Json to_json(const Backup& backup);
Json to_json(const Restored& restored);

}  // namespace tandemq
