// ExternalCommand: runs an operator's program and waits for it without blocking the thread. No
// shell is involved: the setting is a program and its arguments, separated by spaces. Shell
// features need a script. The program gets /dev/null as input, none of our descriptors, and its own
// process group. On timeout the group is killed. One command at a time. Owned by VipCommand or
// FenceCommand; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/command_exit.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

class ExternalCommand {
 public:
  using Done = std::function<void(const CommandExit&)>;
  static constexpr std::size_t kOutputBytesMax = 4096;  // Further output is discarded.

  explicit ExternalCommand(asio::io_context& io);
  ~ExternalCommand();  // Calls cancel().
  ExternalCommand(const ExternalCommand&) = delete;
  ExternalCommand& operator=(const ExternalCommand&) = delete;

  // Starts the program `words[0]` with the other words as arguments, and kills it after `timeout`.
  // No other may be running. Calls `done` once with the outcome, never from within run() and never
  // after cancel().
  void run(const std::vector<std::string>& words, Milliseconds timeout, Done done);
  // Kills the running program and its process group, if there is one.
  void cancel();
  [[nodiscard]] bool is_running() const;

 private:
  struct Process;
  asio::io_context& io_;
  std::shared_ptr<Process> process_;  // The most recent process. It stays alive until it is reaped.
};

}  // namespace tandemq
