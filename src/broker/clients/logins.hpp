// Logins: the credentials in a CONNECT or an AUTH. A login that was checked before
// (access/login_memory.hpp) is answered at once. All others wait for their check in a fair order
// (access/login_queue.hpp), and new guesses go through the brake (access/login_throttle.hpp).
// Owned by BrokerContext; core thread.
#pragma once

#include "access/login_memory.hpp"
#include "access/login_queue.hpp"
#include "access/login_throttle.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Access;
class Step;
struct Connection;
struct Due;
struct PasswordChecked;

// Under way to a password worker or to auth.http_url.
struct LoginCheck {
  ConnectionId connection{};
  LoginDigest digest{};
  std::optional<LoginThrottle::Attempt> attempt;  // None: it was verified before.
  std::shared_ptr<const Access> access;           // What it is checked against.
  // They log in anew when this check ends: the same login on other connections, and logins from the
  // same address for which the brake has no place meanwhile.
  std::vector<ConnectionId> behind;
};

// Those that one kind of worker checks.
struct LoginPool {
  LoginQueue waiting;
  std::vector<LoginCheck> checks;
  std::size_t checks_max = 2;

  [[nodiscard]] LoginCheck* find(const LoginDigest& digest);  // Null: it is not under way.
  [[nodiscard]] std::optional<LoginCheck> take(ConnectionId connection);
};

// The same wrong password again, as a device with an old one sends it.
struct RepeatedLogin {
  LoginDigest digest{};
  std::string client_id;
  std::string user_name;
  std::string address;
  std::uint64_t count = 0;
  Instant last;
};

class RepeatedLogins {
 public:
  static constexpr std::size_t kKept = 32;
  static constexpr Seconds kRecent = 60s;

  // How often it was tried, with this time.
  std::uint64_t add(RepeatedLogin&& login);
  // The one that was tried most often, and within the last minute; null: there is none.
  [[nodiscard]] const RepeatedLogin* worst(Instant now) const;

 private:
  std::vector<RepeatedLogin> logins_;
};

// What is remembered between steps.
struct Logins {
  LoginPool hashes;   // Passwords and tokens.
  LoginPool remote;   // Those that auth.http_url decides.
  LoginMemory known;  // Those that were checked before.
  LoginQueue held;    // Logins that could not be checked, until their next attempt.
  LoginThrottle throttle;
  RepeatedLogins repeated;
  Milliseconds clock_ahead{};  // Step::now before the wall clock, by which tokens expire.

  void remove(ConnectionId connection);  // It was closed.
  [[nodiscard]] std::size_t waiting() const;
  [[nodiscard]] Milliseconds longest_wait(Instant now) const;  // Of the one that waits longest.
};

// The CONNECT waits in connection.connect.
void log_in(Step& step, Connection& connection);
// The result of a check. If the connection was closed meanwhile, the result still helps the next
// try.
void login_checked(Step& step, PasswordChecked&& checked);
// Timers: a held login has its next attempt; a login may have waited too long for a check; the
// answer to a wrong guess is due.
void retry_login(Step& step, Connection& connection);
void check_login_wait(Step& step, Connection& connection, const Due& due);
void send_delayed_refusal(Step& step, Connection& connection, const Due& due);

// Whether the password of `user` may be tried. None: no, and the connection was refused.
std::optional<LoginThrottle::Attempt> admit_guess(Step& step, Connection& connection,
                                                  std::string_view user);
// For SCRAM, whose exchange checks itself.
void scram_succeeded(Step& step, const LoginThrottle::Attempt& attempt, std::string_view user);
// Without a pass nothing was guessed.
void scram_failed(Step& step, Connection& connection,
                  const std::optional<LoginThrottle::Attempt>& attempt);

}  // namespace tandemq
