// The process of a sink: its log, its line in `systemctl status`, and its start and end. Main
// thread, but any thread may log.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

#include <asio/io_context.hpp>

namespace tandemq {

// Write a line to the log. Control characters are escaped, because topics come from clients.
void sink_inform(const std::string& text);
void sink_warn(const std::string& text);
// Sets the line in `systemctl status`, and tells systemd that the service has started.
void set_sink_status(const std::string& text);

// Runs the event loop until SIGTERM or SIGINT, and then exits with status 0. It does not wait for a
// server that may hang: a running transaction ends on its own, and the broker resends all
// unacknowledged messages.
[[noreturn]] void run_sink(asio::io_context& io);

// Writes the text to the standard output, and returns the exit status 0.
Result<int> sink_print(std::string_view text);

// Calls `run`, and returns the exit status. Prints an error, and returns 1 for it.
int sink_main(std::string_view program, Result<int> (*run)(int, char**), int argc, char** argv);

}  // namespace tandemq
