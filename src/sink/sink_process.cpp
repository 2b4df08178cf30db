#include "sink/sink_process.hpp"

#include "base/fmt.hpp"
#include "base/os/process_limits.hpp"
#include "base/utf8.hpp"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>

#include <asio/signal_set.hpp>
#include <systemd/sd-daemon.h>

namespace tandemq {
namespace {

// The journal reads the severity from the start of each line.
void write_sink_log(const char* severity, const std::string& text) {
  const bool to_journal = std::getenv("JOURNAL_STREAM") != nullptr;
  std::fprintf(stderr, "%s%s\n", to_journal ? severity : "", sanitize(text).c_str());
}

}  // namespace

void sink_inform(const std::string& text) {
  write_sink_log(SD_INFO, text);
}

void sink_warn(const std::string& text) {
  write_sink_log(SD_WARNING, text);
}

void set_sink_status(const std::string& text) {
  ::sd_notify(0, ("READY=1\nSTATUS=" + sanitize(text)).c_str());
}

void run_sink(asio::io_context& io) {
  asio::signal_set signals(io, SIGTERM, SIGINT);
  signals.async_wait([&io](const asio::error_code&, int) { io.stop(); });
  io.run();
  sink_inform("Stopped.");
  std::_Exit(0);
}

Result<int> sink_print(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0)
    return 0;
  return failure("cannot write to the standard output");
}

int sink_main(std::string_view program, Result<int> (*run)(int, char**), int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);  // Writing to a closed socket must fail, not kill the process.
  raise_open_files_max();         // Each partition that is read from Kafka has a connection.
  Result<int> status;
  try {
    status = run(argc, argv);
  } catch (const std::exception& error) {  // Out of memory, or thrown by a library.
    status = failure(error.what());
  }
  if (status) return *status;
  fmt::print(stderr, "{}: {}\n", program, sanitize_lines(status.error().text));
  return 1;
}

}  // namespace tandemq
