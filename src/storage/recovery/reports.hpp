// Builds the JSON responses of the commands for the store and its backups. Pure functions; any
// thread.
#pragma once

#include "base/json.hpp"
#include "storage/recovery/restore.hpp"
#include "storage/recovery/verify.hpp"
#include "storage/state/state.hpp"
#include "storage/store/rocks_store.hpp"

namespace tandemq {

Json to_json(const StoreInfo& info, Lsn tables_at);
// Returns the exact numbers of sessions, messages and so on, in constant time. The rows of the
// tables do not give these, because one row holds many items. Only for the thread that owns
// `state`.
Json counts_json(const State& state);
Json to_json(const Verification& verification);
Json to_json(const Backup& backup);
Json to_json(const Restored& restored);

}  // namespace tandemq
