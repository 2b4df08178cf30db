#include "cli/manual.hpp"

#include "admin/commands/command.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::size_t longest_line(const std::string& text) {
  std::istringstream lines(text);
  std::size_t longest = 0;
  for (std::string line; std::getline(lines, line);) longest = std::max(longest, line.size());
  return longest;
}

}  // namespace

TEST_CASE("help fits one screen, and its groups list each command that is not internal") {
  const std::string help = help_text("");
  CHECK(std::ranges::count(help, '\n') < 24);
  CHECK(longest_line(help) <= 80);
  std::string lists;
  for (const std::string group : {"monitoring", "diagnosis", "connections", "messages", "bridges",
                                  "security", "settings", "setup", "failover", "data"}) {
    CHECK(help.find("\n  " + group + " ") != std::string::npos);
    lists += help_text(group);
  }
  CHECK(longest_line(lists) <= 80);
  const std::string page = man_page();
  for (const Command& command : commands()) {
    INFO(command.name);
    const std::string name(command.name);
    const bool is_public =
        command.group != Command::Group::internal && !command.api_only && command.typed_as.empty();
    CHECK((lists.find("\n  " + name + "  ") != std::string::npos) == is_public);
    CHECK((is_public || page.find(".B " + name) == std::string::npos));
    CHECK(longest_line(help_text(name)) <= 80);
  }
}

TEST_CASE("help about the first word lists its commands, about a command all it takes") {
  const std::string clients = help_text("clients");
  CHECK(clients.find("clients kick ") != std::string::npos);
  CHECK(clients.find("sessions") == std::string::npos);
  const std::string peek = help_text("queue peek");
  CHECK(peek.starts_with("Usage: tandemqctl queue peek CLIENT [--limit=NUMBER] [--skip=NUMBER]\n"));
  CHECK(peek.find("  --skip            Skip this many messages first.\n") != std::string::npos);
  CHECK(help_text("import").find("\n  import mosquitto ") != std::string::npos);
  CHECK(help_text("dance").empty());
}

TEST_SUITE("generated") {
  TEST_CASE("docs/man/tandemqctl.1 is what the command table says") {
    constexpr const char* kPath = "docs/man/tandemqctl.1";
    if (std::getenv("TANDEMQ_WRITE_DOCS") != nullptr) std::ofstream(kPath) << man_page();
    std::ifstream file(kPath);
    const std::string checked_in((std::istreambuf_iterator<char>(file)),
                                 std::istreambuf_iterator<char>());
    CHECK_MESSAGE(checked_in == man_page(), "make docs writes it anew");
  }
}
