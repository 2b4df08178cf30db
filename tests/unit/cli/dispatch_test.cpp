#include "cli/dispatch.hpp"

#include "admin/commands/command.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("each command that a broker does not run has a handler in tandemqctl") {
  for (const Command& command : commands()) {
    INFO(command.name);
    CHECK((is_for_broker(command) || find_cli_handler(command.name) != nullptr));
  }
  CHECK((find_cli_handler("clients list") == nullptr));
}
