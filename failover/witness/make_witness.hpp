// make_witness: creates the kind of Witness that the configuration names. Core thread, or the one
// thread of a command's io_context.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/witness/link_witness.hpp"
#include "failover/witness/witness.hpp"

#include <memory>

#include <asio/io_context.hpp>

namespace tandemq {

struct Config;

// Creates the witness from the witness.* settings, without contacting it. Returns null if none is
// configured. The error names the setting. The default `timeout` is four times what a busy
// Kubernetes API needs for a swap, and ends before TCP would repeat a lost SYN. Without `secrets`,
// replication.secret_file is read once.
Result<std::unique_ptr<Witness>> make_witness(asio::io_context& io, const Config& config,
                                              PairSecrets secrets, Milliseconds timeout = 800ms);

}  // namespace tandemq
