#include "cli/completion.hpp"

#include <set>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using Words = std::set<std::string>;

TEST_CASE("Tab offers the next word of each command that begins so") {
  CHECK(completions({""}).contains("status"));
  CHECK(completions({"cli"}).contains("clients"));  // The shell chooses by what is typed.
  CHECK(completions({"clients", ""}) == Words{"kick", "list", "show", "top"});
  CHECK(completions({"--json", "import", ""}) == Words{"mosquitto"});  // Not the internal one.
  CHECK(completions({"dance", ""}).empty());
}

TEST_CASE("Tab offers the values of an argument at its place") {
  CHECK(completions({"trace", ""}) == Words{"address", "client", "topic"});
  CHECK(completions({"trace", "client", ""}).empty());
}

TEST_CASE("Tab offers the options of the command, and those of all") {
  CHECK(completions({"-"}) == Words{"--help", "--json", "--socket="});
  CHECK(completions({"queue", "peek", "meter-7", "--"}) ==
        Words{"--help", "--json", "--limit=", "--skip=", "--socket="});
}
