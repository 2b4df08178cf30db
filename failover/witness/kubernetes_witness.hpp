// KubernetesWitness: the witness as a Lease in the pod's namespace (lease_protocol.hpp). The
// service account needs the verbs get, update and create on that Lease. It is never full.
// Runs on the core's io_context, which must outlive it.
#pragma once

#include "base/time.hpp"
#include "failover/witness/witness.hpp"

#include <memory>
#include <string>

#include <asio/io_context.hpp>

namespace tandemq {

struct KubernetesAccess;

// Creates the witness without contacting the API. `timeout` limits a job's time in the queue, and
// then each of its requests.
std::unique_ptr<Witness> make_kubernetes_witness(asio::io_context& io,
                                                 const KubernetesAccess& access,
                                                 const std::string& lease, Milliseconds timeout);

}  // namespace tandemq
