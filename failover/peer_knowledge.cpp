#include "failover/peer_knowledge.hpp"

#include "failover/eligibility.hpp"

namespace tandemq::failover {

void PeerKnowledge::on_hello(const Hello& hello, Term term_seen, const Position& our_end,
                             Instant now) {
  end = hello.is_primary ? std::nullopt : std::optional(hello.end);
  term = hello.term_seen;
  damaged = hello.wants_snapshot && !hello.is_primary;
  yields = hello.led_paired && !(term_seen < hello.term_seen) && is_ahead(our_end, hello.end);
  if (hello.led_paired && !yields) returns_at = now;
}

void PeerKnowledge::on_response(const Welcome& welcome) {
  end.reset();
  start_rank.reset();
  term = welcome.term;
  may_lead = yields = has_yielded = damaged = false;
  returns_at = {};  // The peer has returned. If it dies again, this node need not wait for it.
}

void PeerKnowledge::on_response(const Refused& refused) {
  if (term != refused.term)
    damaged = has_yielded = false;  // An operator may have promoted the peer.
  // A Hello may have overtaken this response, and the peer may lead because of our answer to it.
  // Only the next response shows whether the peer's log has really become shorter.
  const bool may_be_stale = end && term == refused.term && is_ahead(*end, refused.end);
  end = may_be_stale ? std::nullopt : std::optional(refused.end);
  term = refused.term;
  tried = true;
}

}  // namespace tandemq::failover
