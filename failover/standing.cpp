#include "failover/standing.hpp"

namespace tandemq::failover {
namespace {

constexpr std::uint64_t kForcedTerms = 1'000;

// It has written down that it leads, and has died before the first record of its term: it has let
// nothing out, so its peer may lead as well.
bool has_only_begun(const Standing& standing) {
  return standing.was == NodeState::Role::solo && standing.end.term < standing.term_seen;
}

// Each leader begins with a record.
bool is_empty(const Standing& standing) {
  return standing.end.lsn == 0;
}

bool led_alone(const Standing& standing) {
  return standing.was == NodeState::Role::solo && !has_only_begun(standing) && !is_empty(standing);
}

// What a node that led alone let out was on its own disk, so a longer log of the same term holds
// nothing more that was acknowledged.
bool peer_has_more(const Standing& standing) {
  if (!standing.peer_end || !is_ahead(*standing.peer_end, standing.end)) return false;
  return !led_alone(standing) || standing.peer_end->term != standing.end.term;
}

// It has begun a term without a record of it, and lacks nothing: of the two it leads.
bool peer_has_begun(const Standing& standing) {
  return standing.peer_end && standing.term_seen < standing.peer_term &&
         !is_ahead(standing.end, *standing.peer_end);
}

// The peer has called or answered as the primary of a term that this node has not followed yet.
bool peer_has_led_since(const Standing& standing) {
  return !standing.peer_end && standing.term_seen < standing.peer_term && !is_empty(standing);
}

}  // namespace

bool is_ahead(const Position& one, const Position& other) {
  return one.term != other.term ? other.term < one.term : other.lsn < one.lsn;
}

bool replaces_damaged_peer(const Standing& standing) {
  const bool is_fit = standing.whole && standing.can_serve && !standing.damaged &&
                      !standing.restored && !is_empty(standing);
  if (!is_fit || !standing.peer_damaged || !standing.peer_end) return false;
  // A peer that did not lead alone relies on this node for the records that it cannot read.
  if (standing.outdated || standing.refilled) return standing.end == *standing.peer_end;
  return !is_ahead(*standing.peer_end, standing.end);
}

Objection promotion_blocker(const Standing& standing) {
  if (standing.follows) return Objection::follows;
  if (!standing.can_serve) return Objection::cannot_serve;
  if (standing.damaged) return Objection::damaged;
  if (!standing.whole) return Objection::not_whole;
  if (standing.restored) return Objection::restored;
  if (replaces_damaged_peer(standing)) return Objection::none;
  if (standing.peer_damaged && peer_has_more(standing)) return Objection::peer_damaged;
  if (standing.outdated || peer_has_led_since(standing)) return Objection::outdated;
  if (peer_has_more(standing) || peer_has_begun(standing)) return Objection::peer_has_more;
  if (standing.peer_returns) return Objection::peer_returns;
  if (standing.in_sync || standing.peer_end || led_alone(standing)) return Objection::none;
  return is_empty(standing) ? Objection::empty : Objection::unknown;
}

Objection establish_blocker(const Standing& standing) {
  const Objection objection = promotion_blocker(standing);
  const bool may_lack = objection == Objection::empty || objection == Objection::outdated ||
                        objection == Objection::peer_has_more || objection == Objection::damaged ||
                        objection == Objection::peer_damaged;
  return may_lack ? objection : Objection::none;
}

bool leads_again(const Standing& standing) {
  if (is_empty(standing) || standing.restored || !standing.can_serve) return false;
  if (standing.damaged || !standing.whole || peer_has_led_since(standing)) return false;
  if (replaces_damaged_peer(standing)) return true;
  // All that it had is here, and the end of its log too; it will not lead again.
  if (standing.peer_yields && standing.whole && !standing.outdated) return true;
  if (standing.was == NodeState::Role::standby) return false;
  if (!led_alone(standing) && !standing.peer_end) return false;
  return !peer_has_more(standing) && !peer_has_begun(standing);
}

Term next_term(Term seen, std::uint64_t number, bool forced) {
  return {seen.counter + (forced ? kForcedTerms : 1), number};
}

std::string_view sentence_of(Objection objection) {
  switch (objection) {
    case Objection::none:
      return "It can be promoted.";
    case Objection::follows:
      return "A primary is connected: 'tandemqctl switchover' moves the leadership here without "
             "loss.";
    case Objection::cannot_serve:
      return "Its listeners cannot be opened, or its disk does not respond.";
    case Objection::damaged:
      return "The data of this node are damaged: it needs a full sync from the other node.";
    case Objection::peer_damaged:
      return "The other node is damaged, and may have acknowledged messages that are missing here.";
    case Objection::not_whole:
      return "Its data are incomplete: it needs a full sync.";
    case Objection::restored:
      return "This node has a restored backup: 'promote --force' takes both nodes back to it, "
             "'tandemqctl demote' discards it.";
    case Objection::outdated:
      return "The primary went on without this node: acknowledged messages may be missing.";
    case Objection::peer_has_more:
      return "The other node has newer data: promote that one.";
    case Objection::peer_returns:
      return "The other node led last, has started again, and leads in a moment.";
    case Objection::empty:
      return "This node has no data, and the other node, which may have them, has not answered: "
             "start that one first.";
    case Objection::alone:
      return "The primary may have gone on alone since the last contact: acknowledged "
             "messages may be missing.";
    case Objection::older:
      return "The witness knows of a newer term: acknowledged messages are missing.";
    case Objection::unknown:
      break;
  }
  return "This node was not in sync when it last saw the primary.";
}

}  // namespace tandemq::failover
