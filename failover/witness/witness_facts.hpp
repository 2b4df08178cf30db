// WitnessFacts: the meaning of the witness's record for this node, as input for classify(). Pure
// values; built by PairController on the core thread.
#pragma once

#include "failover/eligibility.hpp"
#include "failover/witness/witness_protocol.hpp"

#include <cstdint>

namespace tandemq::failover {

struct WitnessFacts {
  bool responds = false;   // The witness has responded recently, and its record is usable.
  bool empty = false;      // The witness has responded recently that it has no record.
  bool may_claim = false;  // The record allows this node to claim the lead.
  bool left_out = false;   // The primary has continued without this node.
  bool newer = false;      // The record is too new for this node's data.
  bool own = false;        // This node led last and may continue, or replaces a damaged peer.
  bool released = false;   // The primary has stepped down.
  // The record lists both nodes, and this machine has booted since. Its disk may be an older copy.
  bool has_rebooted = false;
  bool superseded = false;
  // The Kubernetes API has responded in this run of the node, and is away now.
  bool api_away = false;
  bool full = false;  // The witness accepts no writes.
  // The time since which this node has seen the same revision.
  Instant unchanged_since = Instant::never();
  Instant renewed_at;  // On a leader: the time at which its last successful renewal was sent.
};

WitnessFacts witness_facts(const WitnessProtocol& protocol, const Eligibility& eligibility,
                           std::uint64_t term_number, Instant now);

// Returns the request with which this node would claim the lead at the witness, for a term above
// every term that it knows of.
WitnessProtocol::Claim claim_of(const WitnessProtocol& protocol, const Eligibility& eligibility,
                                std::uint64_t term_number);

}  // namespace tandemq::failover
