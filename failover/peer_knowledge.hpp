// PeerKnowledge: the facts that this node has learned from its peer's Hellos and responses, as far
// as they decide which node may lead. Pure values; owned by PairController, core thread.
#pragma once

#include "base/time.hpp"
#include "failover/pair_start.hpp"
#include "failover/rule_change.hpp"
#include "replication/protocol.hpp"

#include <optional>
#include <string>

namespace tandemq::failover {

struct PeerKnowledge {
  std::string node;             // The peer's node.id. Empty: there has been no connection yet.
  std::optional<Position> end;  // The end of the peer's log, if the peer does not lead.
  Term term;                    // The highest term that the peer has seen.
  // The peer led with this node in sync, and its log lacks records that this node has. The response
  // to its Hello tells it so, and it will not lead again.
  bool yields = false;
  bool has_yielded = false;  // The peer has recorded that it yields; see yielding.hpp.
  bool damaged = false;      // The peer needs a full sync, and does not lead by itself.
  // The peer knows where the log of this node ends, so the peer may begin to lead. This node must
  // not take over any more.
  bool may_lead = false;
  // The time at which a restarted peer, which had led with this node in sync, got the response that
  // lets it lead again. Zero: never.
  Instant returns_at;
  // Dialling the peer has failed, or the peer has reported that it does not lead.
  bool tried = false;
  Instant refused_at;  // The time at which the peer's port last refused a connection. Zero: never.
  Instant heard_at;    // The last time at which the peer sent anything over a new connection.
  std::optional<StartRank> start_rank;  // See StartFacts::peer_rank.
  std::optional<NodeRules> rules;       // The rules that the peer last reported.
  Blocker blocker;                      // The blocker that the peer last reported; see verdict.hpp.

  // Records what the peer's Hello says about its term, log and damage. This node has seen
  // `term_seen`, and its log ends at `our_end`.
  void on_hello(const Hello& hello, Term term_seen, const Position& our_end, Instant now);
  // Records the term and role that the peer reports in its response to this node's Hello.
  void on_response(const Welcome& welcome);
  void on_response(const Refused& refused);
};

}  // namespace tandemq::failover
