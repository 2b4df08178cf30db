// ConsoleService: controls access to the web console. It issues login codes for `tandemqctl
// console`, and checks codes and tokens for the HTTP server. The signing key derives from the
// pair's secret or, on a single node, from the file data.dir/console, which also records when all
// sessions were last ended. It also holds the doctor's findings. Owned by AdminService; core
// thread.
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
  // `config` must outlive this object. `changed` is called when the peer needs an update.
  ConsoleService(asio::io_context& io, const Clock& clock, const Config& config,
                 std::function<void()> changed, std::function<bool()> is_peer_connected);

  // Loads the keys that sign login codes and tokens; a single node creates its secret on first use.
  // `port` is the HTTP server's, for login links. The error is for the operator.
  Result<void> open(std::uint16_t port);
  // Returns the functions with which HTTP threads check login codes and tokens. Each call waits for
  // the core thread.
  [[nodiscard]] ConsoleCallbacks callbacks();
  // Runs `tandemqctl console`: returns a login link, or ends all sessions.
  Result<Json> execute(const Json& arguments);
  // Returns the update for the peer: the used login codes that have not expired, and the time at
  // which all sessions were last ended.
  [[nodiscard]] ConsoleUpdate news() const;
  // Applies the peer's news(): marks its login codes as used, and ends the sessions that it ended.
  void on_peer_news(const ConsoleUpdate& news);
  [[nodiscard]] DoctorFindings own_findings() const { return {findings_.own_report()}; }
  void on_peer_findings(const DoctorFindings& theirs);
  // Returns the latest doctor results of both nodes, as the rows of `tandemqctl findings`.
  [[nodiscard]] std::vector<Json> findings() const;
  // Runs `findings store`: keeps this node's doctor results, has them sent to the peer, and returns
  // the node's id as a record. Fails if they are malformed or too large.
  Result<Json> store_findings(const Json& arguments);

 private:
  Result<void> end_sessions(Instant until);
  Result<void> write_file(std::int64_t ended_ms) const;
  // Returns the wall time since which this node knows every login code that the peer has used, or
  // never() if the peer is disconnected or its last update is too old.
  [[nodiscard]] Instant informed_since() const;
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
  std::string own_secret_;  // The secret in data.dir/console; unused in a pair.
  std::optional<ConsoleLogins> logins_;
  std::uint16_t port_ = 0;
  Findings findings_;
};

}  // namespace tandemq
