// Eligibility: the knowledge that a non-leading node has of itself and its peer, and the rules that
// decide whether it may lead without --force. No rule reads a clock (invariants I3, I5). Pure
// values; built by PairController on the core thread.
#pragma once

#include "replication/node_state.hpp"
#include "storage/journal/record.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq::failover {

struct Eligibility {
  NodeState::Role was{};  // The role last recorded in node.state.
  bool outdated = false;  // The primary has continued without this node.
  // The data come from a backup, and the operator has not yet confirmed or discarded them.
  bool restored = false;
  bool complete = true;   // No full sync is in progress, and no mismatch was found.
  bool can_serve = true;  // This node's listeners can be opened.
  bool follows = false;   // A primary is connected.
  bool in_sync = false;   // The most recent primary last reported this node as in sync.
  Term term_seen;
  Position end;  // The end of this node's log.
  // The end of the peer's log. Set only if the peer has reported that it does not lead.
  std::optional<Position> peer_end;
  Term peer_term;  // The highest term that the peer has seen, or leads in.
  // The peer led with this node in sync, has less data, and knows that it has.
  bool peer_yields = false;
  // The peer has acknowledged nothing that this node lacks, and has yielded; see yielding.hpp.
  bool peer_has_yielded = false;
  // The peer may lead alone in an older term, and this node has served nobody since.
  bool peer_may_outrank = false;
  // The peer led with this node in sync, and may lead again at any moment.
  bool peer_returns = false;
  bool damaged = false;  // Part of this node's data is missing.
  // The data come from a full sync that may be older than the data it replaced.
  bool refilled = false;
  bool peer_damaged = false;  // The peer has reported that it needs a full sync and does not lead.
};

// The reason why a node must not be promoted. describe() explains each value.
enum class PromotionBlocker : std::uint8_t {
  none,
  follows,
  cannot_serve,
  damaged,
  incomplete,
  restored,
  outdated,
  peer_has_more,
  peer_damaged,  // The peer has more records, but cannot send them.
  peer_returns,
  empty,  // This node has no data, and the peer has not confirmed that it has none either.
  alone,  // The primary may have continued alone since the last contact.
  older,  // The witness knows of newer data.
  unknown,
};

// Returns whether the log that ends at `one` may hold records that the other log lacks.
bool is_ahead(const Position& one, const Position& other);
// Returns whether this node may lead in place of a peer whose data are damaged: it is sound itself,
// and has everything that the peer may have acknowledged.
bool replaces_damaged_peer(const Eligibility& eligibility);
// Returns why this node must not lead, or `none`. The usual reasons are that acknowledged messages
// may be missing here, or that another node leads.
PromotionBlocker promotion_blocker(const Eligibility& eligibility);
// Returns why this node must not write the witness's first record, which would let it lead, or
// `none`. Only reasons that mean acknowledged messages may be missing here count.
PromotionBlocker establish_blocker(const Eligibility& eligibility);
// Returns whether this node may become the primary after a restart without an operator: either it
// led last and no other node can have led since, or its peer is damaged or knows that it has less
// data. Always false for a node without data.
bool leads_again(const Eligibility& eligibility);
// Returns a new term above `seen` for the node with the term number `number`. A forced promotion
// skips 1,000 terms, so that it also outranks terms that the peer has begun unnoticed.
Term next_term(Term seen, std::uint64_t number, bool forced);
// Returns the explanation of `blocker` for the operator.
std::string_view describe(PromotionBlocker blocker);

}  // namespace tandemq::failover
