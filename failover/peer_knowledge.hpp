// PeerKnowledge: what this node has learned of the other one from calls and answers, as far as it
// decides which of the two may lead. Pure values.
#pragma once

#include "base/time.hpp"
#include "failover/rule_change.hpp"
#include "replication/protocol.hpp"

#include <optional>
#include <string>

namespace tandemq::failover {

struct PeerKnowledge {
  std::string node;             // Its node.id. Empty: there was no connection yet.
  std::optional<Position> end;  // Of the log of a peer that does not lead,
  Term term;                    // and the highest term that it has seen.
  // The peer led with this node in sync, and its log lacks records that this node has. The answer
  // to its Hello says so, so the peer will not lead again.
  bool yields = false;
  bool damaged = false;  // The peer needs a full sync, and does not lead by itself.
  // The peer knows where the log of this node ends, so the peer may begin to lead. This node must
  // not take over any more.
  bool may_lead = false;
  // The peer led with this node in sync, has started again, and has just got the answer after which
  // it leads again by itself. Zero: never.
  Instant returns_at;
  bool tried = false;  // No connection was possible, or it has answered that it does not lead.
  Instant refused_at;  // No process listened at its address. Zero: never.
  std::optional<NodeRules> rules;  // As the peer has last reported them.

  // It has connected to this node, which has seen `term_seen`, and whose log ends at `our_end`.
  void on_hello(const Hello& hello, Term term_seen, const Position& our_end, Instant now);
  // Its first answer to the Hello of this node.
  void on_response(const Welcome& welcome);
  void on_response(const Refused& refused);
};

}  // namespace tandemq::failover
