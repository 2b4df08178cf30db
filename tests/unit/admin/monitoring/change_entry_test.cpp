#include "admin/monitoring/change_entry.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the timeline names the person who ran config reload") {
  const AdminCall call{.at = {}, .user = "anna", .command = "config reload"};
  const auto entry = change_entry(call, Instant{1'000});
  REQUIRE(entry.has_value());
  CHECK(entry->subject == "anna");
  CHECK(entry->text == "Ran 'config reload'.");
}

}  // namespace tandemq
