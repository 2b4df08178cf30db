// EtcdWitness: the witness as two etcd keys (etcd_gateway.hpp), over the v3 JSON gateway. The
// endpoints are tried in turn, starting with the one that answered last, until one answers or the
// request times out. The timeout counts from the call and includes time in the queue. A request
// that has not been sent by then is never sent. If a user is configured, the witness fetches a
// token, and a new one when that is refused.
// Runs on the core's io_context, which must outlive it. The system resolver can be slow, so prefer
// addresses to host names.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/witness/witness.hpp"

#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

struct EtcdWitnessConfig {
  std::vector<std::string> urls;  // "http://HOST:PORT" or "https://HOST:PORT", at least one.
  std::string cluster;
  std::string user;      // Empty: etcd requires no authentication.
  std::string password;  // The password itself, not a file name.
  std::string ca;        // A PEM file. Empty: the system's trusted authorities.
  std::string cert;      // A PEM file. Set both `cert` and `key`, or neither.
  std::string key;
  Milliseconds timeout = 800ms;  // The limit for a whole request, across all endpoints.
  // The limit for one endpoint, unless it is the last to try.
  Milliseconds endpoint_timeout = 250ms;
};

// Creates the witness without contacting etcd. Fails if the configuration is invalid.
Result<std::unique_ptr<Witness>> make_etcd_witness(asio::io_context& io,
                                                   const EtcdWitnessConfig& config);

}  // namespace tandemq
