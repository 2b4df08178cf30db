// ConsoleLimits: keeps one user of the web console from locking out the others, and refused logins
// from flooding the audit trail. Owned by HttpServer; any thread.
#pragma once

#include "admin/http/console_callbacks.hpp"
#include "base/result.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace tandemq {

class ConsoleLimits {
 public:
  // Concurrent requests, including streams.
  static constexpr std::size_t kPerSession = 16;
  static constexpr std::size_t kForViewers = 32;  // All of them together.
  static constexpr std::size_t kInTotal = 64;
  static constexpr std::uint32_t kAuditLinesPerMinute = 10;

  // Admits a request of the session, and counts it as open until the returned value is destroyed.
  // Fails, with a message for the user, if the session, the viewers or the console are at their
  // limit.
  Result<std::shared_ptr<void>> admit(const ConsoleSession& session);
  // Counts a refused login. Returns 0 if it gets no line in the audit trail, otherwise the number
  // of refusals since the last line, including this one.
  std::uint64_t count_refused_login(std::chrono::steady_clock::time_point now);

 private:
  std::mutex mutex_;
  std::map<std::string, std::size_t> by_session_;
  std::size_t viewers_ = 0;
  std::size_t total_ = 0;
  std::chrono::steady_clock::time_point minute_ends_at_{};
  std::uint32_t audit_lines_ = 0;  // In this minute.
  std::uint64_t refusals_ = 0;     // Since the last line.
};

}  // namespace tandemq
