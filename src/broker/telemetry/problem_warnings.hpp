// Some problems warn of a worse one. Neither the timeline nor an alert calls such a warning
// resolved when it comes true. Pure; any thread.
#pragma once

#include "broker/telemetry/problems.hpp"

#include <string_view>

namespace tandemq {

// Returns whether `kind` is a warning, and the problem that it warns of is open for `subject`.
inline bool warning_came_true(const Problems& problems, ProblemKind kind,
                              std::string_view subject) {
  const auto became = [&](ProblemKind from, ProblemKind to) {
    return kind == from && problems.is_open(to, subject);
  };
  return became(ProblemKind::queue_near_limit, ProblemKind::queue_full) ||
         became(ProblemKind::disk_filling, ProblemKind::disk_full) ||
         became(ProblemKind::certificate_expiring, ProblemKind::certificate_expired) ||
         became(ProblemKind::tls_file_expiring, ProblemKind::tls_file_expired);
}

}  // namespace tandemq
