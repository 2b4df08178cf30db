// Witnessed: what the witness's record means for this node, as facts for classify(). Pure values.
#pragma once

#include "failover/eligibility.hpp"
#include "failover/witness/witness_protocol.hpp"

#include <cstdint>

namespace tandemq::failover {

struct WitnessFacts {
  bool responds = false;   // It has answered a moment ago.
  bool may_claim = false;  // This node may lead by the record.
  bool left_out = false;   // The primary has gone on without this node.
  bool newer = false;      // The record is of a term that the data here are too old for.
  bool own = false;        // This node led last and may go on, or replaces a damaged peer.
  bool released = false;   // The primary has stepped down.
  bool superseded = false;
  bool full = false;                           // It takes no writes.
  Instant unchanged_since = Instant::never();  // The record has been the same.
  Instant renewed_at;                          // Of a leader: its last renewal was sent.
};

WitnessFacts witness_facts(const WitnessProtocol& protocol, const Eligibility& eligibility,
                           std::uint64_t term_number, Instant now);

// With a term above all that this node knows.
WitnessProtocol::Claim claim_of(const WitnessProtocol& protocol, const Eligibility& eligibility,
                                std::uint64_t term_number);

}  // namespace tandemq::failover
