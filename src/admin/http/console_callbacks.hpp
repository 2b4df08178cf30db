// console_callbacks: the web console calls these to check access with the node. Plain values. The
// callbacks run concurrently on the threads of the HTTP server.
#pragma once

#include "admin/http/incoming_request.hpp"
#include "base/console_role.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

namespace tandemq {

struct ConsoleSession {
  std::string token;
  // An account, "token:NAME", "sso/NAME", or the system user that ran `tandemqctl console`.
  std::string user;
  ConsoleRole role{};
  std::int64_t ends_at_ms = 0;  // 0 for an API token that never expires.
  bool has_account = false;     // False for a login link and an API token.
  std::uint64_t number = 0;     // Identifies the session for a logout; 0 for an API token.
  std::uint64_t version = 0;    // The configuration against which the password was checked.
  Seconds sign_on_lifetime{};   // The longest time for a live stream; 0 without single sign-on.
  [[nodiscard]] bool is_sign_on() const { return sign_on_lifetime > 0s; }
};

struct ConsoleRefusal {
  enum class Cause : std::uint8_t { denied, paused, no_response };
  Cause cause{};
  std::string text;  // A message for the user.
  // The account of a wrong password. Any other name stays out of the audit trail, because it may be
  // a password in the wrong field.
  std::string user{};
};

// `address` is the client's, such as "192.0.2.7:50123".
struct ConsoleCallbacks {
  using SessionResult = tl::expected<ConsoleSession, ConsoleRefusal>;
  // Exchanges a code for a session.
  std::function<SessionResult(const std::string& code, const std::string& address)> log_in;
  // Checks the token of a session, or an API token.
  std::function<SessionResult(const std::string& token, const std::string& address)> find;
  // Exchanges the password of an account for a session. Blocks while the password is hashed.
  std::function<SessionResult(const std::string& user, const std::string& password,
                              const std::string& address)>
      check_password{};
  std::function<Result<void>(const ConsoleSession& session)> log_out{};
  // Gives the account a new password. `checked` is a result of check_password().
  std::function<Result<void>(const ConsoleSession& checked, const std::string& password)>
      set_password{};
  // Restarts the idle timeout of a session, and returns its new token. Not for an API token.
  std::function<SessionResult(const std::string& token, const std::string& address)> renew{};
  // The names of the session cookie. A login sets the first, and any of them is accepted.
  std::vector<std::string> cookies{"tandemq"};
  // Runs check_sign_on(). Null if single sign-on is off.
  std::function<SessionResult(const SignOnHeaders& headers, const std::string& address)> sign_on{};
};

}  // namespace tandemq
