// Decides from a node's status what `tandemqctl restart` does next, and whether the restart is
// complete. Pure; restart_command executes the steps.
#pragma once

#include "base/json.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

enum class RestartStep : std::uint8_t {
  restart,     // The node is a standby, or has no peer.
  switchover,  // The standby must take over first.
  wait,        // The standby is connected, but cannot take over yet.
  blocked,     // The standby is disconnected or blocked.
};

// Returns the next step. With `force`, a blocked client port does not prevent a switchover.
RestartStep restart_step(const Json& status, bool force = false);
// Returns the arguments for `switchover`. An older broker does not know `force`, even if false.
inline Json switchover_arguments(bool force) {
  return force ? Json{{"force", true}} : Json::object();
}
// Returns the error message that the primary was not restarted because its standby cannot take
// over, with the reason and the remedy from `status`.
std::string restart_refusal(const Json& status);

// The reason why a restart is not complete yet.
enum class RestartProblem : std::uint8_t {
  none,
  no_response,
  peer_disconnected,
  not_in_sync,
};

// Returns the problem that remains after a restart. `status` is null if the node does not respond.
RestartProblem restart_problem(const Json* status);
// Returns the error message for the problem, with advice, or an empty string for `none`.
std::string restart_problem_text(RestartProblem problem);

}  // namespace tandemq
