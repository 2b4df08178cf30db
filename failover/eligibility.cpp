#include "failover/eligibility.hpp"

namespace tandemq::failover {
namespace {

constexpr std::uint64_t kForcedTerms = 1'000;

// Returns whether the node recorded that it leads, but died before the first record of its term. It
// has acknowledged nothing, so its peer may lead just as well.
bool has_only_begun(const Eligibility& eligibility) {
  return eligibility.was == NodeState::Role::solo && eligibility.end.term < eligibility.term_seen;
}

// Every leader begins its term with a record.
bool is_empty(const Eligibility& eligibility) {
  return eligibility.end.lsn == 0;
}

bool led_alone(const Eligibility& eligibility) {
  return eligibility.was == NodeState::Role::solo && !has_only_begun(eligibility) &&
         !is_empty(eligibility);
}

// Everything that a lone primary acknowledged was on its own disk, so a longer log of the same term
// holds no further acknowledged records.
bool peer_has_more(const Eligibility& eligibility) {
  if (!eligibility.peer_end || !is_ahead(*eligibility.peer_end, eligibility.end)) return false;
  return !led_alone(eligibility) || eligibility.peer_end->term != eligibility.end.term;
}

// Returns whether the peer has begun a term that has no record yet, and lacks nothing. The peer is
// then the one to lead.
bool peer_has_begun(const Eligibility& eligibility) {
  return eligibility.peer_end && eligibility.term_seen < eligibility.peer_term &&
         !is_ahead(eligibility.end, *eligibility.peer_end);
}

// Returns whether the peer has appeared as the primary of a term that this node has not followed.
bool peer_has_led_since(const Eligibility& eligibility) {
  return !eligibility.peer_end && eligibility.term_seen < eligibility.peer_term &&
         !is_empty(eligibility);
}

}  // namespace

bool is_ahead(const Position& one, const Position& other) {
  return one.term != other.term ? other.term < one.term : other.lsn < one.lsn;
}

bool replaces_damaged_peer(const Eligibility& eligibility) {
  const bool is_fit = eligibility.complete && eligibility.can_serve && !eligibility.damaged &&
                      !eligibility.restored && !is_empty(eligibility);
  if (!is_fit || !eligibility.peer_damaged || !eligibility.peer_end) return false;
  // A peer that did not lead alone relies on this node for the records that it cannot read.
  if (eligibility.outdated || eligibility.refilled) return eligibility.end == *eligibility.peer_end;
  return !is_ahead(*eligibility.peer_end, eligibility.end);
}

PromotionBlocker promotion_blocker(const Eligibility& eligibility) {
  if (eligibility.follows) return PromotionBlocker::follows;
  if (!eligibility.can_serve) return PromotionBlocker::cannot_serve;
  if (eligibility.damaged) return PromotionBlocker::damaged;
  if (!eligibility.complete) return PromotionBlocker::incomplete;
  if (eligibility.restored) return PromotionBlocker::restored;
  if (replaces_damaged_peer(eligibility) || eligibility.peer_has_yielded)
    return PromotionBlocker::none;
  if (eligibility.peer_damaged && peer_has_more(eligibility)) return PromotionBlocker::peer_damaged;
  if (eligibility.outdated || peer_has_led_since(eligibility)) return PromotionBlocker::outdated;
  if (peer_has_more(eligibility) || peer_has_begun(eligibility))
    return PromotionBlocker::peer_has_more;
  if (eligibility.peer_returns) return PromotionBlocker::peer_returns;
  if (eligibility.in_sync || eligibility.peer_end || led_alone(eligibility))
    return PromotionBlocker::none;
  return is_empty(eligibility) ? PromotionBlocker::empty : PromotionBlocker::unknown;
}

PromotionBlocker establish_blocker(const Eligibility& eligibility) {
  const PromotionBlocker blocker = promotion_blocker(eligibility);
  const bool may_lack =
      blocker == PromotionBlocker::empty || blocker == PromotionBlocker::outdated ||
      blocker == PromotionBlocker::peer_has_more || blocker == PromotionBlocker::damaged ||
      blocker == PromotionBlocker::peer_damaged;
  return may_lack ? blocker : PromotionBlocker::none;
}

bool leads_again(const Eligibility& eligibility) {
  if (is_empty(eligibility) || eligibility.restored || !eligibility.can_serve) return false;
  if (eligibility.damaged || !eligibility.complete || peer_has_led_since(eligibility)) return false;
  if (replaces_damaged_peer(eligibility) || eligibility.peer_has_yielded) return true;
  if (eligibility.peer_may_outrank) return false;
  // This node has all of the peer's records, and the peer will not lead again.
  if (eligibility.peer_yields && eligibility.complete && !eligibility.outdated) return true;
  if (eligibility.was == NodeState::Role::standby) return false;
  if (!led_alone(eligibility) && !eligibility.peer_end) return false;
  return !peer_has_more(eligibility) && !peer_has_begun(eligibility);
}

Term next_term(Term seen, std::uint64_t number, bool forced) {
  return {seen.counter + (forced ? kForcedTerms : 1), number};
}

std::string_view describe(PromotionBlocker blocker) {
  switch (blocker) {
    case PromotionBlocker::none:
      return "This node can be promoted.";
    case PromotionBlocker::follows:
      return "A primary is connected: 'tandemqctl switchover' moves the leadership here without "
             "loss.";
    case PromotionBlocker::cannot_serve:
      return "This node cannot open its listeners, or its disk does not respond.";
    case PromotionBlocker::damaged:
      return "The data of this node are damaged: it needs a full sync from the other node.";
    case PromotionBlocker::peer_damaged:
      return "The other node is damaged, and may have acknowledged messages that are missing here.";
    case PromotionBlocker::incomplete:
      return "The data of this node are incomplete: it needs a full sync.";
    case PromotionBlocker::restored:
      return "This node has a restored backup: 'promote --force' takes both nodes back to it, "
             "'tandemqctl demote' discards it.";
    case PromotionBlocker::outdated:
      return "The primary continued without this node: acknowledged messages may be missing.";
    case PromotionBlocker::peer_has_more:
      return "The other node has newer data: promote that one.";
    case PromotionBlocker::peer_returns:
      return "The other node was the last primary, has restarted, and is about to become primary.";
    case PromotionBlocker::empty:
      return "This node has no data, and the other node, which may have them, has not responded: "
             "start that one first.";
    case PromotionBlocker::alone:
      return "The primary may have continued alone since the last contact: acknowledged messages "
             "may be missing.";
    case PromotionBlocker::older:
      return "The witness knows of newer data: acknowledged messages are missing.";
    case PromotionBlocker::unknown:
      break;
  }
  return "This node was not in sync when it last saw the primary.";
}

}  // namespace tandemq::failover
