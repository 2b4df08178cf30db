// Queries other machines before a command changes this one. Each probe has a timeout. The broker
// may control the files with keys and passwords, so probes that read them run as the broker's user.
// The functions block the main thread.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "failover/witness/witness.hpp"

#include <string>

namespace tandemq {

// Reads the pair's entry at the witness without changing it; the entry may have no record. Fails if
// the witness is unreachable, or this machine may not write the entry.
Result<WitnessEntry> probe_witness(const Config& config);
// Replaces the pair's record at the witness by one of `term` that lists only this node. Does
// nothing if there is no record. Fails if another node writes it meanwhile.
Result<void> reset_witness(const Config& config, Term term);
// Opens a TCP connection to HOST:PORT, and closes it. Fails also if it is refused.
Result<void> probe_connect(const std::string& address);
// Returns whether a process listens at HOST:PORT. Fails if the machine does not respond.
Result<bool> probe_port(const std::string& address);
// Connects as a follower to the node at HOST:PORT, with the follower key of `config`, and returns
// that node's term. The probe displaces any link that this node's broker has to that address.
Result<Term> probe_site(const Config& config, const std::string& address);
// Connects to replication.peer with the pair's secret, and returns the peer's current term.
Result<Term> probe_peer(const Config& config);

}  // namespace tandemq
