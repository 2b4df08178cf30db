// FakeKubernetes: a stand-in for the Kubernetes API server, with TLS, kept connections and chunked
// responses. It stores Leases and Services, and plays faults. kubernetes_contract_test.cpp checks
// the same behaviour against the real server. It runs on the io_context of the test.
//
// The token names the account: "admin" and "node" may do everything, "updater" cannot create, and
// "reader" can only get. Text after a '.' is ignored, so that a token can be renewed.
#pragma once

#include "config/replication_config.hpp"

#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq::tests {

class FakeKubernetes {
 public:
  struct Controls {
    // ---- Faults.
    bool hangs = false;  // A connection that sends a request now never gets a response.
    int status = 0;      // Unless 0, each request gets this status and `body`.
    std::string body;
    int lost_responses = 0;  // The number of PUTs that are applied without a response.
    int rival_writes = 0;    // The number of PUTs that meet a changed resourceVersion.
    // ---- Observations.
    int connections = 0;
    std::vector<std::string> methods;
    std::string token;  // The token of the last request.
  };

  // `certificate` is issued for localhost.
  FakeKubernetes(asio::io_context& io, const ReplicationConfig& certificate);
  ~FakeKubernetes();
  FakeKubernetes(const FakeKubernetes&) = delete;
  FakeKubernetes& operator=(const FakeKubernetes&) = delete;

  [[nodiscard]] std::string url() const;
  [[nodiscard]] Controls& controls();

 private:
  struct Server;
  struct Session;
  std::shared_ptr<Server> server_;
};

}  // namespace tandemq::tests
