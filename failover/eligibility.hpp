// Standing: what a node that does not lead knows of itself and of its peer, and whether it may lead
// without --force. Pure values; no clock is asked (invariants I3, I5).
#pragma once

#include "journal/record.hpp"
#include "replication/node_state.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq::failover {

struct Eligibility {
  NodeState::Role was{};  // When it noted its role last.
  bool outdated = false;  // The primary has gone on without it.
  bool restored = false;  // Its data come from a backup, and the operator has not decided yet.
  bool complete = true;   // No full sync is under way, no difference was found.
  bool can_serve = true;  // Its listeners can be opened.
  bool follows = false;   // A primary is connected.
  bool in_sync = false;   // The last primary has said so last.
  Term term_seen;
  Position end;                      // Of its log.
  std::optional<Position> peer_end;  // Of a peer that has said that it does not lead.
  Term peer_term;                    // The highest term that the peer has seen, or leads in.
  bool peer_yields = false;          // It led with this node in sync, has less data, and knows it.
  bool peer_returns = false;  // It led with this node in sync, and may lead again at any moment.
  bool damaged = false;       // A part of its data is missing.
  bool refilled = false;      // Its data come from a full sync that may be older than those it had.
  bool peer_damaged = false;  // The peer has said that it needs a full sync, and does not lead.
};

enum class PromotionBlocker : std::uint8_t {
  none,
  follows,
  cannot_serve,
  damaged,
  incomplete,
  restored,
  outdated,
  peer_has_more,
  peer_damaged,  // The peer has more, and cannot pass it on.
  peer_returns,
  empty,  // It has no data, and the peer has not said that it has none either.
  alone,  // The primary may have gone on alone since the last contact.
  older,  // The witness knows of a newer term.
  unknown,
};

// Whether the log that ends at `one` may hold what the other does not.
bool is_ahead(const Position& one, const Position& other);
// Whether the peer is damaged, and this node has all that the peer may have acknowledged.
bool replaces_damaged_peer(const Eligibility& eligibility);
// Why it must not lead: acknowledged messages may be missing here, or another node leads.
PromotionBlocker promotion_blocker(const Eligibility& eligibility);
// Why it must not write the first record at the witness, which would let it lead: acknowledged
// messages are known to be missing here, or may be.
PromotionBlocker establish_blocker(const Eligibility& eligibility);
// Whether it goes on leading after a restart: it led last, and no other node can have led since. A
// node without data never does.
bool leads_again(const Eligibility& eligibility);
// Of a new leader: above all that it has seen. By force by far, so that it also outlasts terms that
// the other node has begun unseen: the operator's word counts, not the name of the node.
Term next_term(Term seen, std::uint64_t number, bool forced);
// A sentence for the operator.
std::string_view describe(PromotionBlocker blocker);

}  // namespace tandemq::failover
