// login_cache: keeps the digests of verified logins (access/login_memory.hpp) across restarts and
// crashes of the process. A reader of the file can guess passwords quickly, so the file is only
// ever on a tmpfs, and only a private file of this user is trusted. Called by node; core thread.
#pragma once

#include "access/login_memory.hpp"
#include "config/config.hpp"
#include "core/log.hpp"

#include <memory>

namespace tandemq {

// Restores `logins` from the file of this data.dir, and saves each further login before its client
// gets a response. The first login creates the file. A failure is logged once and costs only
// hashes.
void persist_logins(LoginMemory& logins, const Config& config, std::shared_ptr<spdlog::logger> log);

}  // namespace tandemq
