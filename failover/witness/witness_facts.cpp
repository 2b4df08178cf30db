#include "failover/witness/witness_facts.hpp"

#include <algorithm>
#include <optional>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kResponseMaxAge = 1'500ms;

bool lists(const WitnessRecord& record, const std::string& node) {
  return std::any_of(record.insync.begin(), record.insync.end(),
                     [&](const WitnessMember& member) { return member.node == node; });
}

// A node whose data were wiped or restored from a backup is still listed under its name, so it must
// also know the record's term. Only the term of its own last claim may be missing, because it may
// have died before recording that.
bool knows_term_of(const WitnessRecord& record, const Eligibility& eligibility, bool own) {
  if (record.term <= eligibility.term_seen) return true;
  return own && eligibility.term_seen != Term{} &&
         record.term.counter <= eligibility.term_seen.counter + 1;
}

}  // namespace

WitnessProtocol::Claim claim_of(const WitnessProtocol& protocol, const Eligibility& eligibility,
                                std::uint64_t term_number) {
  const auto& record = protocol.entry().record;
  const Term seen = std::max(eligibility.term_seen, eligibility.end.term);
  const std::uint64_t counter = std::max(seen.counter, record ? record->term.counter : 0);
  WitnessProtocol::Claim claim;
  claim.term = {counter + 1, term_number};
  claim.pair_here = eligibility.peer_end && !is_ahead(*eligibility.peer_end, eligibility.end);
  if (replaces_damaged_peer(eligibility)) claim.inherited = std::max(seen, eligibility.peer_term);
  return claim;
}

WitnessFacts witness_facts(const WitnessProtocol& protocol, const Eligibility& eligibility,
                           std::uint64_t term_number, Instant now) {
  WitnessFacts seen;
  seen.responds = protocol.responded_at().ms > 0 && protocol.error().empty() &&
                  now - protocol.responded_at() < kResponseMaxAge;
  seen.empty = protocol.lacks_record() && now - protocol.responded_at() < kResponseMaxAge;
  seen.unchanged_since = protocol.unchanged_since();
  seen.renewed_at = protocol.renewed_at();
  seen.superseded = protocol.superseded();
  seen.full = protocol.full();
  const std::optional<KubernetesFault> fault = protocol.api_fault();
  seen.api_away = fault && is_outage(*fault) && protocol.responded_at().ms > 0;
  const auto& record = protocol.entry().record;
  if (!record) return seen;
  const std::string& us = protocol.us().node;
  seen.left_out = !lists(*record, us);
  seen.released = record->released;
  // A released lead is no longer this node's, unless no other node is listed.
  seen.own = record->primary == us && (!record->released || record->insync.size() == 1);
  seen.has_rebooted = record->insync.size() > 1 &&
                      std::ranges::any_of(record->insync, [&](const WitnessMember& member) {
                        return member.node == us && member.boot != protocol.us().boot;
                      });
  const WitnessProtocol::Claim claim = claim_of(protocol, eligibility, term_number);
  const bool is_reverted = eligibility.end.lsn < record->committed && !claim.pair_here;
  seen.newer = is_reverted || !knows_term_of(*record, eligibility, record->primary == us);
  const bool inherits = claim.inherited && record->term <= *claim.inherited;
  if (inherits) {
    seen.own = true;
    seen.left_out = seen.newer = false;
  }
  // The record may still list this node for the data that it had before the damage.
  const bool is_sound = !eligibility.damaged && (!eligibility.refilled || inherits);
  seen.may_claim = is_sound && eligibility.complete && eligibility.can_serve &&
                   !eligibility.restored && !seen.newer && protocol.claimed(claim).has_value();
  return seen;
}

}  // namespace tandemq::failover
