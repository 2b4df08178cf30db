#include "admin/http/console_limits.hpp"

#include "base/time.hpp"

#include <utility>

namespace tandemq {

Result<std::shared_ptr<void>> ConsoleLimits::admit(const ConsoleSession& session) {
  const auto too_many = [](const std::string& subject, std::size_t count) {
    return failure("{} {} requests and streams open already. Close some tabs or scripts.", subject,
                   count);
  };
  const std::size_t viewer = session.role == ConsoleRole::viewer ? 1 : 0;
  // A renewal changes the token of a session, but not its number.
  const std::string key = session.number == 0 ? session.token : std::to_string(session.number);
  {
    const std::lock_guard lock(mutex_);
    const auto own = by_session_.find(key);
    if (own != by_session_.end() && own->second >= kPerSession)
      return too_many("This session has", kPerSession);
    if (viewers_ + viewer > kForViewers) return too_many("The viewers have", kForViewers);
    if (total_ >= kInTotal) return too_many("The web console has", kInTotal);
    ++by_session_[key];
    viewers_ += viewer;
    ++total_;
  }
  return std::shared_ptr<void>(nullptr, [this, key, viewer](void*) {
    const std::lock_guard lock(mutex_);
    if (--by_session_[key] == 0) by_session_.erase(key);
    viewers_ -= viewer;
    --total_;
  });
}

std::uint64_t ConsoleLimits::count_refused_login(std::chrono::steady_clock::time_point now) {
  const std::lock_guard lock(mutex_);
  ++refusals_;
  if (now >= minute_ends_at_) {
    minute_ends_at_ = now + 1min;
    audit_lines_ = 0;
  }
  if (audit_lines_ == kAuditLinesPerMinute) return 0;
  ++audit_lines_;
  return std::exchange(refusals_, 0);
}

}  // namespace tandemq
