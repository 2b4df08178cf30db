#include "failover/rule_change.hpp"

namespace tandemq::failover {

NodeRules rules_of(const Settings& settings, bool suspended) {
  return {settings.policy, static_cast<std::uint64_t>(settings.heartbeat_timeout.count()),
          static_cast<std::uint64_t>(settings.replication_timeout.count()), settings.witness,
          suspended};
}

// With a witness, acknowledged messages depend on no policy and no timeout (invariant I3). But
// the verdict of a primary must not promise a takeover by a standby with the policy `manual`.
bool rules_agree(const NodeRules& standby, const NodeRules& primary) {
  if (!standby.has_witness && !primary.has_witness)
    return standby.policy == primary.policy &&
           standby.heartbeat_timeout_ms == primary.heartbeat_timeout_ms &&
           standby.replication_timeout_ms == primary.replication_timeout_ms;
  return standby.uses_witness() && primary.uses_witness() &&
         (standby.policy == FailoverPolicy::manual) == (primary.policy == FailoverPolicy::manual);
}

// A standby without a witness writes the flag too: it may get the setting back, and the record
// may still list it then.
bool standby_suspends(const NodeRules& standby, const NodeRules& primary) {
  if (standby.has_witness) return !primary.uses_witness();
  return standby.suspended || primary.uses_witness();
}

bool primary_suspends(const NodeRules& primary, const NodeRules& standby) {
  return primary.uses_witness() && !standby.has_witness && standby.suspended;
}

}  // namespace tandemq::failover
