// console_callbacks: the web console calls these to check access with the node. Plain values. The
// callbacks run concurrently on the threads of the HTTP server.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include <tl/expected.hpp>

namespace tandemq {

struct ConsoleSession {
  std::string token;
  std::string user;         // The system user that ran `tandemqctl console`.
  bool may_change = false;  // An operator; otherwise a viewer.
  std::int64_t ends_at_ms = 0;
};

struct ConsoleRefusal {
  enum class Cause : std::uint8_t { denied, paused, no_response };
  Cause cause{};
  std::string text;  // A message for the user.
};

struct ConsoleCallbacks {
  using SessionResult = tl::expected<ConsoleSession, ConsoleRefusal>;
  // log_in exchanges a code for a session, and find checks a token. `address` is the client's, such
  // as "192.0.2.7:50123".
  std::function<SessionResult(const std::string& code, const std::string& address)> log_in;
  std::function<SessionResult(const std::string& token, const std::string& address)> find;
};

}  // namespace tandemq
