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

struct Config;

struct EtcdWitnessConfig {
  std::vector<std::string> urls;  // "http://HOST:PORT" or "https://HOST:PORT", at least one.
  std::string cluster;
  std::string user;      // Empty: etcd asks for none.
  std::string password;  // The text itself.
  std::string ca;        // PEM; empty: the authorities that this machine trusts.
  std::string cert;      // PEM, both or none.
  std::string key;
  Milliseconds timeout = 800ms;           // Of a request, all in all.
  Milliseconds endpoint_timeout = 250ms;  // Of one endpoint, while there is another to try.
};

// The error names what is wrong with the configuration; etcd itself is not asked yet.
Result<std::unique_ptr<Witness>> make_etcd_witness(asio::io_context& io,
                                                   const EtcdWitnessConfig& config);
// The same from the settings witness.*. Null: they name none.
Result<std::unique_ptr<Witness>> make_witness(asio::io_context& io, const Config& config,
                                              Milliseconds timeout = EtcdWitnessConfig().timeout);

}  // namespace tandemq
