#include "base/format.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("sizes are short and counts have groups") {
  CHECK(format_bytes(0) == "0 B");
  CHECK(format_bytes(1'023) == "1023 B");
  CHECK(format_bytes(1'024) == "1.0 KB");
  CHECK(format_bytes(1'536) == "1.5 KB");
  CHECK(format_bytes(268'435'456) == "256 MB");
  CHECK(format_count(0) == "0");
  CHECK(format_count(999) == "999");
  CHECK(format_count(1'000) == "1,000");
  CHECK(format_count(1'234'567) == "1,234,567");
}

TEST_CASE("times are read in the two largest units, and never negative") {
  CHECK(format_duration(-5ms) == "0 s");
  CHECK(format_duration(59'999ms) == "59 s");
  CHECK(format_duration(60s) == "1 min 0 s");
  CHECK(format_duration(3h + 12min) == "3 h 12 min");
  CHECK(format_duration(48h) == "2 d 0 h");
  CHECK(format_time(Instant{0}) == "1970-01-01 00:00:00Z");
  CHECK(format_time(Instant{1'709'210'096'789}) == "2024-02-29 12:34:56Z");
}

TEST_CASE("a rough duration has one unit") {
  CHECK(format_duration_roughly(-5s) == "less than a second");
  CHECK(format_duration_roughly(1s) == "1 second");
  CHECK(format_duration_roughly(90min) == "1 hour");
  CHECK(format_duration_roughly(90min, 2) == "90 minutes");
  CHECK(format_duration_roughly(50h, 2) == "2 days");
}

TEST_CASE("a time is a date in UTC, or milliseconds") {
  CHECK(parse_time("1970-01-01T00:00:00Z") == Instant{0});
  CHECK(parse_time("2026-11-21T10:00:00Z") == Instant{1'795'255'200'000});
  CHECK(parse_time("2024-02-29T23:59:59.5Z") == Instant{1'709'251'199'500});
  CHECK(parse_time("2024-02-29T23:59:59.1239Z") == Instant{1'709'251'199'123});
  CHECK(parse_time("2026-11-21 10:00:00Z") == Instant{1'795'255'200'000});
  CHECK(parse_time("1795255200001") == Instant{1'795'255'200'001});
}

TEST_CASE("what is no time is refused with an example") {
  for (const char* text : {"", "now", "2026-11-21", "2026-11-21T10:00:00", "2026-02-29T10:00:00Z",
                           "2026-11-21T24:00:00Z", "2026-11-21T10:60:00Z", "2026-11-21T10:00:00.Z",
                           "2026-11-21T10:00:00+01:00", "-5", "99999999999999999999"}) {
    INFO(text);
    const auto moment = parse_time(text);
    REQUIRE_FALSE(moment);
    CHECK(moment.error().text.find("write it as 2026-11-21T10:00:00Z") != std::string::npos);
  }
}

TEST_CASE("a point in time is written with milliseconds, in UTC") {
  CHECK(format_rfc3339(Instant{0}) == "1970-01-01T00:00:00.000Z");
  CHECK(format_rfc3339(Instant{1'795'255'201'007}) == "2026-11-21T10:00:01.007Z");
  CHECK(parse_time(format_rfc3339(Instant{1'700'000'000'123}))->ms == 1'700'000'000'123);
}

TEST_CASE("an age is a number and its unit") {
  CHECK(parse_age("90s") == 90s);
  CHECK(parse_age("12h") == 12h);
  CHECK(parse_age("7d") == Days(7));
  CHECK(parse_age("2w") == Days(14));
  for (const char* wrong : {"", "7", "d", "7 d", "-1d", "7x", "99999999999w"})
    CHECK_FALSE(parse_age(wrong).has_value());
}
