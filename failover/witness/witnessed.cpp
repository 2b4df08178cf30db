#include "failover/witness/witnessed.hpp"

#include <algorithm>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kAnswers = 1'500ms;

bool lists(const WitnessRecord& record, const std::string& node) {
  return std::any_of(record.insync.begin(), record.insync.end(),
                     [&](const WitnessMember& member) { return member.node == node; });
}

// A node whose data were replaced, by nothing or by a backup, is listed under its old name. Only
// the term of its own last claim may be one that it had no time to write down.
bool is_as_old(const WitnessRecord& record, const Standing& standing, bool own) {
  if (record.term <= standing.term_seen) return true;
  return own && standing.term_seen != Term{} &&
         record.term.counter <= standing.term_seen.counter + 1;
}

}  // namespace

WitnessProtocol::Claim claim_of(const WitnessProtocol& protocol, const Standing& standing,
                                std::uint64_t term_number) {
  const auto& record = protocol.entry().record;
  const Term seen = std::max(standing.term_seen, standing.end.term);
  const std::uint64_t counter = std::max(seen.counter, record ? record->term.counter : 0);
  WitnessProtocol::Claim claim;
  claim.term = {counter + 1, term_number};
  claim.pair_here = standing.peer_end && !is_ahead(*standing.peer_end, standing.end);
  if (replaces_damaged_peer(standing)) claim.inherited = std::max(seen, standing.peer_term);
  return claim;
}

Witnessed witnessed(const WitnessProtocol& protocol, const Standing& standing,
                    std::uint64_t term_number, Instant now) {
  Witnessed seen;
  seen.answers = protocol.answered_at().ms > 0 && protocol.trouble().empty() &&
                 now - protocol.answered_at() < kAnswers;
  seen.renewed_at = protocol.renewed_at();
  seen.superseded = protocol.superseded();
  seen.full = protocol.full();
  const auto& record = protocol.entry().record;
  if (!record) return seen;
  const std::string& us = protocol.us().node;
  seen.left_out = !lists(*record, us);
  seen.released = record->released;
  // It has released its leadership, unless no other node could take it.
  seen.own = record->primary == us && (!record->released || record->insync.size() == 1);
  seen.unmoved_since = protocol.unmoved_since();
  seen.newer = !is_as_old(*record, standing, record->primary == us);
  const WitnessProtocol::Claim claim = claim_of(protocol, standing, term_number);
  const bool inherits = claim.inherited && record->term <= *claim.inherited;
  if (inherits) {
    seen.own = true;
    seen.left_out = seen.newer = false;
  }
  // The record may still list this node for the data that it had before the damage.
  const bool is_sound = !standing.damaged && (!standing.refilled || inherits);
  seen.may_claim = is_sound && standing.whole && standing.can_serve && !standing.restored &&
                   !seen.newer && protocol.claimed(claim).has_value();
  return seen;
}

}  // namespace tandemq::failover
