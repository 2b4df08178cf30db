#include "access/console_logins.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

std::string ConsoleLogins::make_code(const CodeRequest& request, std::uint64_t number,
                                     Instant wall) {
  std::erase_if(issued_, [&](const auto& one) { return one.second <= wall.ms; });
  const Instant ends_at = wall + kCodeLifetime;
  issued_.emplace(number, ends_at.ms);
  return sign({ConsolePass::Kind::code, request.role, wall.ms, ends_at.ms, request.session_length,
               number, request.user},
              keys_.front());
}

ConsoleLogins::Outcome<ConsolePass> ConsoleLogins::read(std::string_view text,
                                                        ConsolePass::Kind kind,
                                                        std::string_view address,
                                                        const LoginThrottle::Rules& rules,
                                                        Instant wall) {
  for (const std::string& key : keys_) {
    auto pass = read_console_pass(text, key);
    if (!pass || pass->kind != kind) continue;
    if (pass->ends_at_ms <= wall.ms || pass->made_at_ms <= ended_ms_)
      return tl::unexpected(Refusal::expired);
    return std::move(*pass);
  }
  const auto guess = throttle_.admit({network_of(address), "", false}, rules, wall);
  if (!guess) return tl::unexpected(Refusal::throttled);
  throttle_.record_failure(*guess, rules, wall);
  return tl::unexpected(Refusal::unknown);
}

ConsoleLogins::Outcome<ConsoleLogins::Session> ConsoleLogins::log_in(
    std::string_view code, std::string_view address, const LoginThrottle::Rules& rules,
    Instant wall, Instant informed_since) {
  auto pass = read(code, ConsolePass::Kind::code, address, rules, wall);
  if (!pass) return tl::unexpected(pass.error());
  if (used_.contains(pass->number)) return tl::unexpected(Refusal::used);
  if (issued_.erase(pass->number) == 0 && pass->made_at_ms < informed_since.ms)
    return tl::unexpected(Refusal::maybe_used);
  std::erase_if(used_, [&](const auto& one) { return one.second <= wall.ms; });
  use(pass->number, pass->ends_at_ms);
  pass->kind = ConsolePass::Kind::token;
  pass->made_at_ms = wall.ms;
  pass->ends_at_ms = (wall + std::exchange(pass->session_length, 0ms)).ms;
  std::string token = sign(*pass, keys_.front());
  return Session{std::move(token), std::move(*pass)};
}

ConsoleLogins::Outcome<ConsolePass> ConsoleLogins::find(std::string_view token,
                                                        std::string_view address,
                                                        const LoginThrottle::Rules& rules,
                                                        Instant wall) {
  return read(token, ConsolePass::Kind::token, address, rules, wall);
}

void ConsoleLogins::end_before(Instant wall) {
  ended_ms_ = std::max(ended_ms_, wall.ms);
}

void ConsoleLogins::use(std::uint64_t code, std::int64_t ends_at_ms) {
  used_.emplace(code, ends_at_ms);
}

}  // namespace tandemq
