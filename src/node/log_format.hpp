// log_format: the format of log lines: UTC time, severity, text. Control characters are written as
// \xNN, so that a client id, topic or user name cannot forge a line. Used by main().
#pragma once

#include <memory>

#include <spdlog/formatter.h>

namespace tandemq {

// Returns the formatter. With `for_journal`, each line begins with a priority such as "<4>", which
// systemd strips and stores for `journalctl -p`.
std::unique_ptr<spdlog::formatter> make_log_format(bool for_journal = false);

}  // namespace tandemq
