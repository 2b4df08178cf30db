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
    throttled,   // Too many wrong ones came from this address.
  };
  template <class T>
  using Outcome = tl::expected<T, Refusal>;

  // The keys from console_key(). The first one signs passes. Any of them can verify a pass.
  explicit ConsoleLogins(std::vector<std::string> keys) : keys_(std::move(keys)) {}

  struct CodeRequest {
    ConsolePass::Role role{};
    std::string user;
    Milliseconds session_length = kSessionLength;
  };
  [[nodiscard]] std::string make_code(const CodeRequest& request, std::uint64_t number,
                                      Instant wall);

  struct Session {
    std::string token;
    ConsolePass pass;
  };
  // `address`: see network_of(). `informed_since`: the wall time since which this object has
  // learned of every code that the peer has used; never() without a connected peer.
  Outcome<Session> log_in(std::string_view code, std::string_view address,
                          const LoginThrottle::Rules&, Instant wall,
                          Instant informed_since = Instant::never());
  // The pass of a token.
  Outcome<ConsolePass> find(std::string_view token, std::string_view address,
                            const LoginThrottle::Rules&, Instant wall);

  // ---- State that is shared with the peer.
  void end_before(Instant wall);  // Revokes the passes issued until then.
  [[nodiscard]] std::int64_t ended_ms() const { return ended_ms_; }
  void use(std::uint64_t code, std::int64_t ends_at_ms);
  [[nodiscard]] const std::map<std::uint64_t, std::int64_t>& used() const { return used_; }

 private:
  Outcome<ConsolePass> read(std::string_view text, ConsolePass::Kind kind, std::string_view address,
                            const LoginThrottle::Rules& rules, Instant wall);

  const std::vector<std::string> keys_;
  std::int64_t ended_ms_ = 0;
  std::map<std::uint64_t, std::int64_t> used_;    // Codes, and when they end.
  std::map<std::uint64_t, std::int64_t> issued_;  // The same, for the codes of make_code().
  LoginThrottle throttle_;
};

}  // namespace tandemq
