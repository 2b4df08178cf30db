// log_output: writes log lines with spdlog, as UTC time, severity and text. Control characters are
// written as \xNN, so that a client id, topic or user name cannot forge a line.
#pragma once

#include "server/core/log.hpp"

#include <cstdio>

namespace tandemq {

// Returns an output that writes and flushes each line, in colour if `file` is a terminal. With
// `for_journal`, each line begins with a priority such as "<4>", which systemd strips and stores
// for `journalctl -p`.
Logger::Output make_log_output(std::FILE* file, bool for_journal);

}  // namespace tandemq
