#include "base/result.hpp"

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("TRY evaluates each step once, and returns the first error unchanged") {
  for (int failing = 1; failing <= 4; ++failing) {
    int calls = 0;
    const auto next_number = [&]() -> Result<int> {
      if (++calls == failing) return failure(std::to_string(calls), Error::Cause::damage);
      return calls;
    };
    const auto add_numbers = [&]() -> Result<std::string> {
      TRY(first, next_number());
      const TRY(second, next_number());
      TRY(third, next_number());
      static_assert(!std::is_const_v<decltype(first)> && std::is_const_v<decltype(second)>);
      return std::to_string(*first + *second + *third);
    };
    const Result<std::string> sum = add_numbers();
    REQUIRE(sum.has_value() == (failing == 4));
    if (sum) {
      CHECK(*sum == "6");
    } else {
      CHECK(calls == failing);
      CHECK(sum.error().text == std::to_string(failing));
      CHECK((sum.error().cause == Error::Cause::damage));
    }
  }
}

TEST_CASE("TRY accepts no value, a value that cannot be copied, and an expression with commas") {
  const auto add_numbers = []() -> Result<int> {
    TRY(done, Result<void>());
    TRY(owned, Result<std::unique_ptr<int>>(std::make_unique<int>(1)));
    TRY(number, tl::expected<int, Error>(2));
    return **owned + *number;
  };
  CHECK(add_numbers().value_or(0) == 3);
}

}  // namespace tandemq
