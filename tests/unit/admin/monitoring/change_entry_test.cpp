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

TEST_CASE("the timeline names no command that the reference omits") {
  for (const Command& command : commands()) {
    const bool reaches_broker =
        command.place != Command::Place::offline && command.place != Command::Place::assisted;
    if (command.group != Command::Group::internal || !reaches_broker) continue;
    const AdminCall call{.at = {},
                         .user = "anna",
                         .command = std::string(command.name),
                         .arguments = {{"last", true}}};
    if (const auto entry = change_entry(call, Instant{1'000}))
      CHECK_MESSAGE(entry->text.find(command.name) == std::string::npos, entry->text);
  }
}

}  // namespace tandemq
