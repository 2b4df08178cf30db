#include "server/shared_config/rollback_request.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a rollback restores the default of each setting that the earlier version lacks") {
  ConfigHistory first({});
  first = first.with(first.append({{"acl", make_content("")}}, Instant{7}, "anna", ""));
  for (const auto& [name, usual] : item_settings(Config())) {
    const ConfigHistory history =
        first.with(first.append({{name, make_content("changed")}}, Instant{8}, "anna", ""));
    const auto edits = rollback_edits({1, rollback_stamp(history), false, "anna"}, history).value();
    REQUIRE(edits.size() == 1);
    const bool is_default = edits.front().name == name && *edits.front().content == *usual;
    CHECK_MESSAGE(is_default, edits.front().name);
  }
}
