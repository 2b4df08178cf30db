// rule_change: keeps a pair safe while its nodes have different failover rules, as they do between
// the two steps of a change. Each node reports its rules on the link.
// docs/internals/failover-rules.md has the argument. Pure values.
#pragma once

#include "failover/machine.hpp"
#include "replication/protocol.hpp"

namespace tandemq::failover {

NodeRules rules_of(const Settings& settings, bool suspended);

// Returns whether the two nodes' failover rules match closely enough for the standby to take over
// without an operator.
bool rules_agree(const NodeRules& standby, const NodeRules& primary);
// Returns whether the standby must neither ask the witness nor trust its record, given both nodes'
// rules. The result is its NodeState::witness_suspended.
bool standby_suspends(const NodeRules& standby, const NodeRules& primary);
// Returns whether the primary must stop using its witness.
bool primary_suspends(const NodeRules& primary, const NodeRules& standby);

}  // namespace tandemq::failover
