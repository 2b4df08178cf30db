// restart: what `tandemqctl restart` does next, and whether the node is back, from what the node
// says of itself. Pure; restart_command does it.
#pragma once

#include "base/json.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

enum class RestartStep : std::uint8_t {
  restart,     // Clients of this node notice nothing, or it is alone.
  switchover,  // The other node is in sync and leads first.
  wait,        // This node leads, and the other one is on its way.
  blocked,     // This node leads, and the other one is away or blocked.
};

RestartStep restart_step(const Json& status);
// Returns the error for the operator when `wait` or `keep` has lasted too long.
std::string restart_refusal(const Json& status);

// After the restart: what is still missing.
enum class RestartProblem : std::uint8_t {
  none,
  no_response,
  peer_disconnected,  // It is not connected.
  not_in_sync,
};

// `status`: null if the node does not answer.
RestartProblem restart_problem(const Json* status);
// For the operator, with what to do; not of `nothing`.
std::string restart_problem_text(RestartProblem problem);

}  // namespace tandemq
