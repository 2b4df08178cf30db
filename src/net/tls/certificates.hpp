// Certificates: what the listeners with TLS and admin.http show, and the keys of the tickets they
// give. Read at the start and again on reload, all of them or none. They outlive the Node. Owned by
// main; core thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "net/net_stats.hpp"
#include "net/tls/tls_context.hpp"

#include <memory>
#include <string>
#include <vector>

namespace tandemq {

struct Config;

class Certificates {
 public:
  // The error names the listener, and nothing has changed. The keys of the tickets stay what they
  // were at first.
  Result<void> load(const Config& config, const FileContents& contents = {});

  // One a listener of the configuration, null for plain TCP; then that of admin.http.
  [[nodiscard]] const std::vector<std::shared_ptr<const TlsContext>>& contexts() const {
    return contexts_;
  }
  // Of admin.http; null: it has no TLS.
  [[nodiscard]] std::shared_ptr<SSL_CTX> admin() const;
  [[nodiscard]] bool any() const { return keys_ != nullptr; }
  [[nodiscard]] std::vector<std::string> warnings() const;
  [[nodiscard]] std::vector<Json> rows() const;
  [[nodiscard]] std::vector<CertificateStats> stats(Instant now) const;

 private:
  // "mqtts://0.0.0.0:8883"; one a listener, and one more if admin.http has TLS.
  std::vector<std::string> addresses_;
  std::vector<std::shared_ptr<const TlsContext>> contexts_;
  std::shared_ptr<const TicketKeys> keys_;
  bool has_admin_ = false;  // The last context is that of admin.http.
};

}  // namespace tandemq
