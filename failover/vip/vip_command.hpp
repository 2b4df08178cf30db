// VipCommand: runs `COMMAND take ADDRESS...`, `COMMAND release ADDRESS...` and `COMMAND check
// ADDRESS...`. This is for clouds, where gratuitous ARP cannot move an address. One command runs at
// a time, and only the last request made meanwhile is kept, so the command must be idempotent.
// Owned by VirtualIp, whose VipTracker chooses the verbs; one io_context, one thread.
#pragma once

#include "base/time.hpp"
#include "failover/external_command.hpp"
#include "failover/vip/vip_tracker.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class VipCommand {
 public:
  using Verb = failover::VipVerb;
  using Ended = std::function<void(Verb, const CommandExit&)>;
  // A cloud API responds within seconds or not at all.
  static constexpr Milliseconds kTimeout = 10s;

  // Prepares to run `words`, the result of parse_command(vip.command), for `addresses`. `ended`
  // gets the outcome of each run.
  VipCommand(asio::io_context& io, std::vector<std::string> words,
             std::vector<std::string> addresses, Ended ended, Milliseconds timeout = kTimeout);

  // Runs the command now, or when a running `take` or `release` has ended. A running `check` is
  // killed without an outcome, so that it cannot delay a takeover. Implies unschedule().
  void run(Verb verb);
  // Calls run() after `delay`, in place of an earlier scheduled call.
  void schedule(Verb verb, Milliseconds delay);
  void unschedule() { timer_ = nullptr; }
  [[nodiscard]] bool is_busy() const { return command_.is_running(); }

 private:
  void start(Verb verb);

  std::vector<std::string> words_;
  std::vector<std::string> addresses_;
  Ended ended_;
  Milliseconds timeout_;
  Verb started_{};  // The verb of the most recent run.
  std::optional<Verb> next_;
  asio::io_context& io_;
  std::shared_ptr<asio::steady_timer> timer_;  // Null: no run is scheduled.
  ExternalCommand command_;
};

}  // namespace tandemq
