// ConnectionLog: logs clients that connect and disconnect. During a connection storm it writes only
// the first 100 lines of each second, and counts the rest. Owned by Node; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/connection.hpp"
#include "broker/telemetry/audit.hpp"
#include "server/core/log.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace tandemq {

class ConnectionLog {
 public:
  explicit ConnectionLog(std::shared_ptr<Logger> log) : log_(std::move(log)) {}

  void connected(const Connection& connection, Instant now);
  // Logs the event's `cause` as a warning, at most once a second. Omitted ones are counted in the
  // next line.
  void warn(const AuditEvent& event, Instant now);
  void closed(const Connection& connection, const std::string& reason, Instant now);

 private:
  [[nodiscard]] bool may_write(Instant now);

  std::shared_ptr<Logger> log_;
  Instant second_;                         // The start of the current second.
  std::uint32_t count_ = 0;                // Lines in the current second.
  std::uint32_t suppressed_ = 0;           // Lines left out since the last one written.
  Instant warned_at_;                      // The time of the last warning.
  std::uint32_t suppressed_warnings_ = 0;  // Warnings omitted since then.
};

}  // namespace tandemq
