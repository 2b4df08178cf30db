// transfer: export, import and import mosquitto as tandemqctl does them: files and standard
// streams, pages to and from a broker, progress on the standard error. What is in the files is
// judged by src/migrate.
// Called by main, its thread, which waits; each returns the exit status.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "cli/data/import_sender.hpp"

#include <chrono>
#include <iosfwd>
#include <string>

namespace tandemq {

// Opens a file that the operator has named; "-" leaves `file` closed. The content goes to the
// broker, so root follows no link of another user.
Result<void> open_input(const std::string& path, std::ifstream& file);

int run_export(const AdminClient& client, const Request& request);
int run_import(const AdminClient& client, const Request& request);
int run_import_mosquitto(const AdminClient& client, const Request& request);

// Says on the standard error how far it is, every other second.
class Progress {
 public:
  explicit Progress(std::string label) : label_(std::move(label)) {}
  void show(std::uint64_t count);

 private:
  std::string label_;
  std::chrono::steady_clock::time_point printed_at_ = std::chrono::steady_clock::now();
};

ImportSender::Send send_to(const AdminClient& client);

}  // namespace tandemq
