// login_cache: keeps the digests of verified logins across restarts and crashes of the process. The
// digests allow fast password guessing, so the file is only ever on a tmpfs, and is trusted only if
// it is private to this user. Called by Node; core thread.
#pragma once

#include "access/login_memory.hpp"
#include "config/config.hpp"
#include "server/core/log.hpp"

#include <memory>

namespace tandemq {

// Restores `logins` from this data.dir's cache file, and saves each later login before its client
// gets a response. The first login creates the file. A failure is logged once; passwords are then
// hashed again after a restart.
void persist_logins(LoginMemory& logins, const Config& config, std::shared_ptr<Logger> log);

}  // namespace tandemq
