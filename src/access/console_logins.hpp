// ConsoleLogins: decides which codes and tokens (console_pass.hpp) may use the web console. A code
// that was used is remembered until it would have ended anyway. Wrong codes and tokens are slowed
// down by a LoginBrake; right ones never wait for it.
// Pure: time and randomness come in. Owned by node; core thread.
#pragma once

#include "access/console_pass.hpp"
#include "access/login_brake.hpp"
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
  static constexpr std::int64_t kCodeMs = 5 * 60'000;
  static constexpr std::int64_t kSessionMs = 12 * 3'600'000;

  enum class Refusal : std::uint8_t {
    unknown,  // No node of this pair has made it.
    used,     // A code is good once.
    over,     // Its time is over, or all sessions were ended since.
    paused,   // Too many wrong ones came from this address.
  };
  template <class T>
  using Answer = tl::expected<T, Refusal>;

  // The keys of console_key(). Passes are signed with the first one, and known by any.
  explicit ConsoleLogins(std::vector<std::string> keys) : keys_(std::move(keys)) {}

  struct Asked {
    ConsolePass::Role role{};
    std::string user;
    std::int64_t session_ms = kSessionMs;
  };
  [[nodiscard]] std::string make_code(const Asked& asked, std::uint64_t number, Instant wall) const;

  struct Session {
    std::string token;
    ConsolePass pass;
  };
  // `address`: see network_of().
  Answer<Session> log_in(std::string_view code, std::string_view address, const LoginBrake::Rules&,
                         Instant wall);
  // The pass of a token.
  Answer<ConsolePass> find(std::string_view token, std::string_view address,
                           const LoginBrake::Rules&, Instant wall);

  // ---- What the other node of the pair has to know, too.
  void end_before(Instant wall);  // What was made until then is good no more.
  [[nodiscard]] std::int64_t ended_ms() const { return ended_ms_; }
  void use(std::uint64_t code, std::int64_t ends_at_ms);
  [[nodiscard]] const std::map<std::uint64_t, std::int64_t>& used() const { return used_; }

 private:
  Answer<ConsolePass> read(std::string_view text, ConsolePass::Kind kind, std::string_view address,
                           const LoginBrake::Rules& rules, Instant wall);

  const std::vector<std::string> keys_;
  std::int64_t ended_ms_ = 0;
  std::map<std::uint64_t, std::int64_t> used_;  // Codes, and when they end.
  LoginBrake brake_;
};

}  // namespace tandemq
