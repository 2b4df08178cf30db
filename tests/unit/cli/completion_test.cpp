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

TEST_CASE("Tab offers settings, and the broker's clients, users and bridges") {
  std::string socket_path;
  const AskForRows ask_broker = [&](const Request& request) {
    CHECK(check_arguments(*request.command, request.arguments).has_value());
    socket_path = request.socket;
    std::vector<Json> rows;
    rows.push_back(Json{{"client", "meter:7"}, {"user", "anna"}, {"name", "west"}});
    for (const char* hostile : {"$(reboot)", "`id`", "a b", "a\nb", "a;b", "*", "--force", "\x1b"})
      rows.push_back(Json{{"client", hostile}});
    return rows;
  };
  CHECK(completions({"config", "get", ""}).contains("limits.max_inflight"));
  CHECK(completions({"clients", "list", "--"}).contains("--all"));
  CHECK(completions({"clients", "list", "--all", "--"}).contains("--search="));
  CHECK(completions({"bridge", "pause", ""}, ask_broker) == Words{"west"});
  CHECK(completions({"passwd", "delete", ""}, ask_broker) == Words{"anna"});
  CHECK(completions({"drops", "--client", "m"}, ask_broker) == Words{"meter:7"});
  CHECK(completions({"drops", "--client=m"}, ask_broker) == Words{"--client=meter:7"});
  CHECK(completions({"clients", "kick", "meter:7", ""}, ask_broker).empty());
  CHECK(completions({"--socket", "/s", "clients", "kick", ""}, ask_broker) == Words{"meter:7"});
  CHECK(socket_path == "/s");
}
