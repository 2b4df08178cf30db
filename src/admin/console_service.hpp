// ConsoleService: lets people into the web console. `tandemqctl console` gets a code from it, the
// HTTP server asks it about codes and tokens. What they are signed with comes from the secret of
// the pair, or of a node without a peer from the file `console` in data.dir, which also says when
// all sessions were ended last. Owned by AdminService; the core thread, but for the callbacks
// that it makes.
#pragma once

#include "access/console_logins.hpp"
#include "admin/http/console_callbacks.hpp"
#include "admin/monitoring/findings.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "config/config.hpp"
#include "core/clock.hpp"
#include "os/entropy.hpp"
#include "replication/protocol.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

class ConsoleService {
 public:
  // The settings outlive it. `changed`: the other node has to get the news().
  ConsoleService(asio::io_context& io, const Clock& clock, const Config& config,
                 std::function<void()> changed, std::function<bool()> is_peer_connected);

  // `port`: where the HTTP server listens. The error is for the operator.
  Result<void> open(std::uint16_t port);
  [[nodiscard]] ConsoleCallbacks callbacks();   // They ask the core thread.
  Result<Json> execute(const Json& arguments);  // `tandemqctl console`
  [[nodiscard]] ConsoleUpdate news() const;
  void on_peer_news(const ConsoleUpdate& news);  // Of the other node.
  [[nodiscard]] DoctorFindings own_findings() const { return {findings_.own_report()}; }
  void on_peer_findings(const DoctorFindings& theirs);
  [[nodiscard]] std::vector<Json> findings() const;
  Result<Json> store_findings(const Json& arguments);  // Of the doctor on this machine.

 private:
  Result<void> end_sessions(Instant until);
  Result<void> write_file(std::int64_t ended_ms) const;
  [[nodiscard]] Instant informed_since() const;  // See ConsoleLogins::log_in().
  [[nodiscard]] std::string origin() const;
  [[nodiscard]] LoginThrottle::Rules throttle_rules() const;

  asio::io_context& io_;
  const Clock& clock_;
  const Config& config_;
  const std::function<void()> changed_;
  const std::function<bool()> is_peer_connected_;
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point news_fresh_until_{};
  Entropy entropy_;
  std::string own_secret_;  // Of the file; a pair has one already.
  std::optional<ConsoleLogins> logins_;
  std::uint16_t port_ = 0;
  Findings findings_;
};

}  // namespace tandemq
