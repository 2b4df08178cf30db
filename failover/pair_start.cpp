#include "failover/pair_start.hpp"

#include "base/fmt.hpp"

#include <array>
#include <cstddef>

namespace tandemq::failover {
namespace {

// In the order of StartRank.
constexpr std::array<std::string_view, 4> kRankNames = {"", "last", "second", "first"};

// Returns the rank from this node's durable state alone, so that it does not rise while the peer
// acts on a report.
StartRank own_rank(const Eligibility& eligibility, StartRank listed) {
  if (listed == StartRank::none || eligibility.restored) return StartRank::none;
  const bool lacks_term =
      eligibility.was == NodeState::Role::standby && eligibility.end.term < eligibility.term_seen;
  const bool may_lack =
      eligibility.damaged || eligibility.refilled || eligibility.outdated || lacks_term;
  return may_lack ? StartRank::last : listed;
}

bool both_take_part(const Eligibility& eligibility, const StartFacts& start, StartRank listed) {
  return !eligibility.follows && eligibility.peer_end &&
         start.peer_rank.value_or(StartRank::none) != StartRank::none &&
         own_rank(eligibility, listed) != StartRank::none;
}

}  // namespace

StartRank rank_to_report(const Eligibility& eligibility, StartRank listed, bool witness) {
  Eligibility later = eligibility;
  later.can_serve = later.complete = true;
  const bool may_lead = !witness && leads_again(later);
  return eligibility.follows || may_lead ? StartRank::none : own_rank(eligibility, listed);
}

bool outranks_peer(const Eligibility& eligibility, const StartFacts& start, StartRank listed) {
  if (!both_take_part(eligibility, start, listed)) return false;
  if (is_ahead(eligibility.end, *eligibility.peer_end)) return true;
  if (is_ahead(*eligibility.peer_end, eligibility.end)) return false;
  // A node that has begun a term without a record goes first, as in promotion_blocker().
  if (eligibility.term_seen != eligibility.peer_term)
    return eligibility.peer_term < eligibility.term_seen;
  const StartRank rank = own_rank(eligibility, listed);
  // The ranks are equal if the nodes have the list in different orders.
  return rank == *start.peer_rank ? start.has_lower_id : rank > *start.peer_rank;
}

bool starts_pair(const Eligibility& eligibility, const StartFacts& start, StartRank listed) {
  if (both_take_part(eligibility, start, listed) && replaces_damaged_peer(eligibility)) return true;
  return outranks_peer(eligibility, start, listed) && eligibility.can_serve &&
         eligibility.complete && own_rank(eligibility, listed) != StartRank::last;
}

std::string refusal_with_rank(StartRank rank, bool witness) {
  if (rank == StartRank::none) return "this node is not the primary";
  return fmt::format("this node is not the primary, and ranks {} for the start of the pair{}",
                     kRankNames[static_cast<std::size_t>(rank)], witness ? " with a witness" : "");
}

StartRank rank_in_refusal(std::string_view text, bool witness) {
  for (const StartRank rank : {StartRank::last, StartRank::second, StartRank::first})
    if (text == refusal_with_rank(rank, witness)) return rank;
  return StartRank::none;
}

}  // namespace tandemq::failover
