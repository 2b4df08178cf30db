#include "base/units.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("every spelling of a size is a power of 1024") {
  std::uint64_t bytes = 3;
  for (const char* letters : {"Kk", "Mm", "Gg", "Tt"}) {
    bytes *= 1'024;
    for (const char letter : std::string_view(letters))
      for (const char* ending : {"", "B", "b", "iB"})
        CHECK(parse_size(std::string{'3', letter}.append(ending)).value_or(0) == bytes);
  }
  for (const char* wrong : {"", "B", "iB", "GB", "1.5GB", "-1K", "1h", "16777216TB"})
    CHECK_FALSE(parse_size(wrong).has_value());
}

TEST_CASE("a duration is converted to the unit in the name, and never rounded") {
  CHECK(parse_named_number("delay_ms", "1h").value_or(0) == 3'600'000);
  CHECK(parse_named_number("expiry", "7d").value_or(0) == 604'800);
  CHECK(parse_named_number("minutes", "90").value_or(0) == 90);
  CHECK(parse_named_number("keep_days", "2w").value_or(0) == 14);
  CHECK_FALSE(parse_named_number("limit", "1h").has_value());
  for (const char* wrong : {"", "s", "1500ms", "1M", "-1s", "1 s", "99999999999w"})
    CHECK_FALSE(parse_named_number("delay_s", wrong).has_value());
}
