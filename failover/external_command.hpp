// ExternalCommand: runs an operator's program and waits for it without blocking the thread. No
// shell is involved: the setting is a program and its arguments, separated by spaces. Shell
// features need a script. The program gets /dev/null as input, none of our descriptors, and its own
// process group. On timeout the group is killed. One command at a time. Owned by VipCommand or
// FenceCommand; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

struct CommandExit {
  bool succeeded = false;   // Exit code 0, in time.
  std::string description;  // "it ended with exit code 3", for the log.
  std::string output;       // What it wrote to stdout and stderr, as far as it is kept.
};

class ExternalCommand {
 public:
  using Done = std::function<void(const CommandExit&)>;
  static constexpr std::size_t kOutputBytesMax = 4096;  // The rest is read and forgotten.

  explicit ExternalCommand(asio::io_context& io);
  ~ExternalCommand();  // As cancel().
  ExternalCommand(const ExternalCommand&) = delete;
  ExternalCommand& operator=(const ExternalCommand&) = delete;

  // Only when none runs. `done` is called once, never from here, and not after cancel().
  void run(const std::vector<std::string>& words, Milliseconds timeout, Done done);
  // Kills it.
  void cancel();
  [[nodiscard]] bool is_running() const;

 private:
  struct Process;
  asio::io_context& io_;
  std::shared_ptr<Process> process_;  // The last one; it exists until its process has ended.
};

}  // namespace tandemq
