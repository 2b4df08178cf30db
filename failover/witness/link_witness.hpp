// LinkWitness: a node's connection to a built-in witness (witness_server.hpp). Each job is one
// WitnessRequest on a PeerLink, which is opened on demand and closed after any failure, so a late
// response is never taken for that of the next job. The link is authenticated but not encrypted,
// because a record has no secrets. Runs on the core's io_context, which must outlive it.
#pragma once

#include "base/time.hpp"
#include "config/witness_address.hpp"
#include "failover/witness/witness.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

// The cluster in both greetings. It is no valid cluster.id, so no node is mistaken for a witness.
inline constexpr const char* kWitnessCluster = "(witness)";

// Returns the secrets of the pair: one, or two while the secret is being changed.
using PairSecrets = std::function<std::vector<std::string>()>;

// Returns the key that a witness gets. It is derived one-way, so a witness cannot act as a node or
// a follower, and cannot read messages.
std::string witness_key_of(const std::string& secret);
// Returns the content of a pair's key file at the witness, in the format of follower.key_file.
std::string witness_key_text(const std::vector<std::string>& secrets);
std::string witness_key_path(const std::string& keys_dir, const std::string& pair);

// Creates the witness without contacting it. `secrets` is called for each request.
std::unique_ptr<Witness> make_link_witness(asio::io_context& io, WitnessAddress address,
                                           PairSecrets secrets, Milliseconds timeout);

}  // namespace tandemq
