// VipCommand: runs `COMMAND take ADDRESS...` when this node gets the virtual IP, and `COMMAND
// release ADDRESS...` when it gives it up. This is for clouds, where gratuitous ARP cannot move an
// address. One command runs at a time, and only the last request made meanwhile is kept, so the
// command must be idempotent. A failed `take` is retried until it succeeds or run() is called
// again, with pauses that double from 0.25 s to 8 s. Owned by VirtualIp, which logs the results;
// one io_context, one thread.
#pragma once

#include "base/time.hpp"
#include "failover/external_command.hpp"

#include <cstdint>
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
  enum class Verb : std::uint8_t { take, release };
  using Ended = std::function<void(Verb, const CommandExit&)>;
  // A cloud API responds within seconds or not at all.
  static constexpr Milliseconds kTimeout = 10s;

  // Prepares to run `words`, the result of parse_command(vip.command), for `addresses`. `ended`
  // gets the outcome of each run.
  VipCommand(asio::io_context& io, std::vector<std::string> words,
             std::vector<std::string> addresses, Ended ended, Milliseconds timeout = kTimeout);

  void run(Verb verb);
  // Returns whether a command is running or a retry is pending.
  [[nodiscard]] bool is_busy() const;

 private:
  void start(Verb verb);
  void repeat_take();

  std::vector<std::string> words_;
  std::vector<std::string> addresses_;
  Ended ended_;
  Milliseconds timeout_;
  std::optional<Verb> next_;
  asio::io_context& io_;
  Milliseconds pause_{};
  std::shared_ptr<asio::steady_timer> retry_;  // Null: no `take` waits to be repeated.
  ExternalCommand command_;
};

const char* name_of(VipCommand::Verb verb);  // Returns "take" or "release".

}  // namespace tandemq
