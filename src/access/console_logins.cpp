#include "access/console_logins.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

std::string ConsoleLogins::make_code(const Asked& asked, std::uint64_t number, Instant wall) {
  std::erase_if(issued_, [&](const auto& one) { return one.second <= wall.ms; });
  const Instant ends_at = wall + kCodeLifetime;
  issued_.emplace(number, ends_at.ms);
  return sign({ConsolePass::Kind::code, asked.role, wall.ms, ends_at.ms, asked.session_length,
               number, asked.user},
              keys_.front());
}

ConsoleLogins::Answer<ConsolePass> ConsoleLogins::read(std::string_view text,
                                                       ConsolePass::Kind kind,
                                                       std::string_view address,
                                                       const LoginBrake::Rules& rules,
                                                       Instant wall) {
  for (const std::string& key : keys_) {
    auto pass = read_console_pass(text, key);
    if (!pass || pass->kind != kind) continue;
    if (pass->ends_at_ms <= wall.ms || pass->made_at_ms <= ended_ms_)
      return tl::unexpected(Refusal::over);
    return std::move(*pass);
  }
  const auto guess = brake_.admit({network_of(address), "", false}, rules, wall);
  if (!guess) return tl::unexpected(Refusal::paused);
  brake_.wrong(*guess, rules, wall);
  return tl::unexpected(Refusal::unknown);
}

ConsoleLogins::Answer<ConsoleLogins::Session> ConsoleLogins::log_in(std::string_view code,
                                                                    std::string_view address,
                                                                    const LoginBrake::Rules& rules,
                                                                    Instant wall,
                                                                    Instant informed_since) {
  auto pass = read(code, ConsolePass::Kind::code, address, rules, wall);
  if (!pass) return tl::unexpected(pass.error());
  if (used_.contains(pass->number)) return tl::unexpected(Refusal::used);
  if (issued_.erase(pass->number) == 0 && pass->made_at_ms < informed_since.ms)
    return tl::unexpected(Refusal::unsure);
  std::erase_if(used_, [&](const auto& one) { return one.second <= wall.ms; });
  use(pass->number, pass->ends_at_ms);
  pass->kind = ConsolePass::Kind::token;
  pass->made_at_ms = wall.ms;
  pass->ends_at_ms = (wall + std::exchange(pass->session_length, 0ms)).ms;
  std::string token = sign(*pass, keys_.front());
  return Session{std::move(token), std::move(*pass)};
}

ConsoleLogins::Answer<ConsolePass> ConsoleLogins::find(std::string_view token,
                                                       std::string_view address,
                                                       const LoginBrake::Rules& rules,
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
