// src/cli/data has the commands that move a broker's data in or out: export, import, backup,
// restore, and work on a stopped broker's store. They run in tandemqctl because the sandboxed
// broker cannot reach the operator's files. The formats themselves are in src/admin/migrate and
// src/storage/recovery.
//
// This unit runs `export`, `import` and `import mosquitto`. It connects files and standard streams
// to the broker, and prints progress to the standard error. The functions block the main thread.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "cli/data/import_sender.hpp"

#include <chrono>
#include <iosfwd>
#include <string>

namespace tandemq {

// Opens `path` for reading into `file`. For "-", the standard input, it succeeds and leaves `file`
// closed. The content goes to the broker, so as root it fails on another user's symbolic link.
Result<void> open_input(const std::string& path, std::ifstream& file);

// Runs `tandemqctl export`, and returns the exit status.
int run_export(const AdminClient& client, const Request& request);
// Runs `tandemqctl import`, and returns the exit status.
int run_import(const AdminClient& client, const Request& request);
// Runs `tandemqctl import mosquitto`, and returns the exit status.
int run_import_mosquitto(const AdminClient& client, const Request& request);

// Prints a count and a label to the standard error, at most every two seconds.
class Progress {
 public:
  explicit Progress(std::string label) : label_(std::move(label)) {}
  void show(std::uint64_t count);

 private:
  std::string label_;
  std::chrono::steady_clock::time_point printed_at_ = std::chrono::steady_clock::now();
};

// Returns a function that sends the pages of an import to a running broker.
ImportSender::Send send_to(const AdminClient& client);

}  // namespace tandemq
