#include "base/os/moment.hpp"

#include "base/format.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

// tests/e2e/pair/test_timeline.py covers the local time zone.
TEST_CASE("a moment may be a date, a time of day, an age or a number") {
  const Instant noon = parse_time("2027-01-02T12:00:00Z").value();
  const auto parsed = [noon](const char* text, Instant earliest = {}) {
    return parse_moment(text, noon, earliest).map(format_rfc3339).value_or("invalid");
  };
  for (const char* const text :
       {"2h", "-2h", "2 hours ago", "1h 60min", "7200s", "10:00Z", "today 10:00 UTC",
        "2027-01-02 10:00:00Z", "2027-01-02T11:30:00.000+01:30", "2027-01-01 23:00 -11:00",
        "@1798884000", "1798884000000"}) {
    INFO(std::string(text));
    CHECK(parsed(text) == "2027-01-02T10:00:00.000Z");
  }
  CHECK(parsed("now") == "2027-01-02T12:00:00.000Z");
  CHECK(parsed("@1798884000.25") == "2027-01-02T10:00:00.250Z");
  CHECK(parsed("yesterday UTC") == "2027-01-01T00:00:00.000Z");
  CHECK(parsed("3:10Z") == "2027-01-02T03:10:00.000Z");
  CHECK(parsed("13:00Z") == "2027-01-01T13:00:00.000Z");
  CHECK(parsed("13:00Z", noon - 1h) == "2027-01-02T13:00:00.000Z");
  CHECK(parsed("999999999w") == "1970-01-01T00:00:00.000Z");
  for (const char* const text : {"", "-", "@", "@1x", "z", "ago", "2 months ago", "5ms", "24:00",
                                 "03:1", "2027-02-30", "2027-01-02 3", "10:00+1", "today noon"}) {
    INFO(std::string(text));
    CHECK(parsed(text) == "invalid");
  }
}
