#include "admin/migrate/mosquitto/mosquitto_conf_options.hpp"

#include "base/fmt.hpp"
#include "config/files.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

// tests/e2e/admin/test_mosquitto_options.py checks the rows against the reports of real imports.
TEST_CASE("the reference has a fitting row for each option of Mosquitto") {
  const auto page = read_text_file("docs/reference/mosquitto.md");
  REQUIRE(page.has_value());
  for (const MosquittoOption& option : mosquitto_options()) {
    CAPTURE(std::string(option.name));
    const auto is = [&](const char* result) {
      return page->find(fmt::format("\n| `{}` | {} |", option.name, result)) != std::string::npos;
    };
    if (option.advice.empty())
      CHECK((is("Kept") || is("Kept with a note") || is("Refused")));
    else if (option.kind == MosquittoNote::Kind::not_needed)
      CHECK(is("Not needed"));
    else
      CHECK((is("Kept with a note") || is("Refused")));
  }
}
