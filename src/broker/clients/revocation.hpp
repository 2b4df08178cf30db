// Applies changed login rules to the clients that have already logged in. A login that is still in
// progress is checked when it ends. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <functional>

namespace tandemq {

struct RevocationCounts {
  std::size_t disconnected = 0;
  std::size_t kept = 0;           // The revoked connections that auth.keep_connections has spared.
  std::size_t sessions = 0;       // The stored sessions of removed users that were ended.
  std::size_t kept_sessions = 0;  // Those that stay for their messages or subscriptions.
};

// Disconnects the clients whose logins are no longer valid, discards the wills and the sessions of
// the users in begin_removal(), and then calls `done`. Work that exceeds the time slice is
// deferred, so no packet of a revoked client is handled in the meantime.
void revoke_logins(Step& step, std::function<void(RevocationCounts)> done);

}  // namespace tandemq
