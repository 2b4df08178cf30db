// Queries other machines before a command changes this one. Each probe has a timeout. The broker
// may control the files with keys and passwords, so probes that read them run as the broker's user.
// The functions block the main thread.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "failover/witness/witness.hpp"

#include <string>

namespace tandemq {

// Returns the record at the witness. Fails unless this machine may write it.
Result<WitnessEntry> probe_witness(const Config& config);
// Replaces the record, if there is one, by a record of `term` that lists only this node.
Result<void> reset_witness(const Config& config, Term term);
// Opens a TCP connection to HOST:PORT, and closes it. Fails also if it is refused.
Result<void> probe_connect(const std::string& address);
// Returns whether a process listens at HOST:PORT. Fails if the machine does not respond.
Result<bool> probe_port(const std::string& address);
// Returns the term of the node that accepts followers at HOST:PORT. It proves the follower key of
// `config`, and replaces a link that this node has to that address.
Result<Term> probe_site(const Config& config, const std::string& address);
// Returns the term of replication.peer.
Result<Term> probe_peer(const Config& config);

}  // namespace tandemq
