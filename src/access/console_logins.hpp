// ConsoleLogins: decides which codes and tokens (console_pass.hpp) may use the web console. A used
// code is remembered until it expires. A LoginThrottle throttles invalid codes and tokens, but
// never delays valid ones. That memory is lost in a restart, and the peer's copy may be stale. So a
// code that this object did not issue is valid only while the caller knows that no use of it can
// have been missed. Pure: the caller supplies time and randomness. Owned by ConsoleService; core
// thread.
#pragma once

#include "access/console_pass.hpp"
#include "access/login_throttle.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

namespace tandemq {

class ConsoleLogins {
 public:
  static constexpr Milliseconds kCodeLifetime = 5min;
  static constexpr Milliseconds kSessionLength = 12h;

  enum class Refusal : std::uint8_t {
    unknown,     // Not issued by a node of this pair.
    used,        // A code is valid only once.
    maybe_used,  // The code may have been used before a restart, or on a peer that is not
                 // connected.
    expired,     // Expired, or all sessions have been ended since.
    throttled,   // Too many invalid codes or tokens came from this address.
  };
  template <class T>
  using Outcome = tl::expected<T, Refusal>;

  // Takes keys from console_key(). The first signs codes and tokens, and any of them verifies one.
  explicit ConsoleLogins(std::vector<std::string> keys) : keys_(std::move(keys)) {}

  struct CodeRequest {
    ConsolePass::Role role{};
    std::string user;
    Milliseconds session_length = kSessionLength;
  };
  // Returns a signed one-time code that is valid for kCodeLifetime. `number` must be random.
  [[nodiscard]] std::string make_code(const CodeRequest& request, std::uint64_t number,
                                      Instant wall);

  struct Session {
    std::string token;
    ConsolePass pass;
  };
  // Exchanges a code for a session token. `address` is the client's (see network_of()).
  // `informed_since` is the wall time since which this object has learned of every code that the
  // peer has used, or never() without a connected peer.
  Outcome<Session> log_in(std::string_view code, std::string_view address,
                          const LoginThrottle::Rules&, Instant wall,
                          Instant informed_since = Instant::never());
  // Verifies a session token and returns its pass.
  Outcome<ConsolePass> find(std::string_view token, std::string_view address,
                            const LoginThrottle::Rules&, Instant wall);

  // ---- State that is shared with the peer.
  // Revokes all codes and tokens that were issued up to the wall time `wall`.
  void end_before(Instant wall);
  [[nodiscard]] std::int64_t ended_ms() const { return ended_ms_; }
  // Records that the login code with this number has been used, here or on the peer. `ends_at_ms`
  // is the code's expiry, as Unix time.
  void use(std::uint64_t code, std::int64_t ends_at_ms);
  [[nodiscard]] const std::map<std::uint64_t, std::int64_t>& used() const { return used_; }

 private:
  Outcome<ConsolePass> read(std::string_view text, ConsolePass::Kind kind, std::string_view address,
                            const LoginThrottle::Rules& rules, Instant wall);

  const std::vector<std::string> keys_;
  std::int64_t ended_ms_ = 0;
  std::map<std::uint64_t, std::int64_t> used_;  // The used codes, with their expiry times.
  // The unused codes from make_code(), with their expiry times.
  std::map<std::uint64_t, std::int64_t> issued_;
  LoginThrottle throttle_;
};

}  // namespace tandemq
