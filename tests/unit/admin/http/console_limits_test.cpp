#include "admin/http/console_limits.hpp"

#include "base/time.hpp"

#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("sessions have a limit each, and viewers leave room for operators") {
  ConsoleLimits limits;
  std::vector<std::shared_ptr<void>> held;
  const auto fill = [&](const char* token, bool may_change) {
    std::size_t count = 0;
    for (; count <= ConsoleLimits::kInTotal; ++count) {
      const auto admitted = limits.admit(
          {token, "root", may_change ? ConsoleRole::operator_ : ConsoleRole::viewer, 0});
      if (!admitted) break;
      held.push_back(*admitted);
    }
    return count;
  };
  CHECK(fill("wall 1", false) == 16);
  CHECK(fill("wall 2", false) == 16);
  CHECK(fill("wall 3", false) == 0);
  CHECK(fill("anna", true) == 16);
  CHECK(fill("ben", true) == 16);
  CHECK(fill("cleo", true) == 0);
  held.clear();
  CHECK(fill("wall 1", false) == 16);
}

TEST_CASE("ten refused logins a minute are audited, and the next line counts the others") {
  ConsoleLimits limits;
  const std::chrono::steady_clock::time_point now(1h);
  for (int i = 0; i < 10; ++i) CHECK(limits.count_refused_login(now) == 1);
  for (int i = 0; i < 5; ++i) CHECK(limits.count_refused_login(now + 59s) == 0);
  CHECK(limits.count_refused_login(now + 60s) == 6);
}
