#include "cli/wanted_state.hpp"

#include "base/text.hpp"
#include "base/time.hpp"
#include "base/units.hpp"

#include <cstdint>

namespace tandemq {
namespace {

constexpr std::uint64_t kWaitMillisecondsMax = 24h / 1ms;

// Returns failover.role, or "solo" for a node without a peer.
std::string failover_of(const Json& status) {
  return part_of(status, "failover").value("role", std::string("solo"));
}

bool is_in_sync(const Json& status) {
  return part_of(status, "peer").value("in_sync", false);
}

// Only a pair with keepalived reports whether the virtual IP address is assigned.
bool is_serving(const Json& status) {
  return status.value("role", std::string()) == "primary" &&
         part_of(status, "vip").value("assigned", true);
}

}  // namespace

bool meets(const Json& status, const WantedState& wanted) {
  if (wanted.in_sync && !is_in_sync(status)) return false;
  if (wanted.role == "serving") return is_serving(status);
  return wanted.role.empty() || wanted.role == status.value("role", std::string()) ||
         wanted.role == failover_of(status);
}

std::string name_of(const WantedState& wanted) {
  const std::string role = wanted.role.empty() ? "any role" : wanted.role;
  return wanted.in_sync ? role + " in sync" : role;
}

Json state_of(const Json& status) {
  return {{"node", status.value("node", std::string())},
          {"role", status.value("role", std::string())},
          {"failover", failover_of(status)},
          {"in_sync", is_in_sync(status)}};
}

Result<Milliseconds> parse_duration(std::string_view text) {
  const auto wait_ms = parse_duration_in(1ms, std::string(text) + (is_digits(text) ? "s" : ""));
  if (wait_ms && *wait_ms <= kWaitMillisecondsMax) return Milliseconds(*wait_ms);
  return failure(
      "'{}' is not a duration: expected 500ms, 30s or 5m, for example, and at most a day.", text);
}

bool has_blocked_port(const Json& status) {
  return text_of(part_of(status, "failover"), "client_ports") == "blocked";
}

}  // namespace tandemq
