#include "cli/command_line.hpp"

#include "base/text.hpp"
#include "config/renames.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using Action = Request::Action;

namespace {

Request parsed(const std::vector<std::string>& words) {
  Result<Request> request = parse_request(words);
  REQUIRE_MESSAGE(request.has_value(), request.error().text);
  return std::move(*request);
}

std::string problem(const std::vector<std::string>& words) {
  const Result<Request> request = parse_request(words);
  return request ? "" : request.error().text;
}

}  // namespace

TEST_CASE("a command of two words, its arguments and its options") {
  const Request request = parsed({"queue", "peek", "meter", "--limit=5"});
  CHECK(request.command->name == "queue peek");
  CHECK(request.arguments == Json{{"client", "meter"}, {"limit", 5U}});
  CHECK_FALSE(request.json);
  CHECK(request.socket.empty());
}

TEST_CASE("options may stand anywhere, with their value behind '=' or as the next word") {
  const Request request =
      parsed({"--limit", "5", "--json", "queue", "--socket", "/s", "peek", "meter"});
  CHECK(request.command->name == "queue peek");
  CHECK(request.arguments == Json{{"client", "meter"}, {"limit", 5U}});
  CHECK(request.json);
  CHECK(request.socket == "/s");
}

TEST_CASE("-n is short for --limit, for commands that have one") {
  CHECK(parsed({"events", "-n", "5"}).arguments["limit"] == 5U);
  CHECK(parsed({"queue", "peek", "-n", "5", "meter"}).arguments ==
        Json{{"client", "meter"}, {"limit", 5U}});
  CHECK(parsed({"publish", "--", "-n", "5"}).arguments == Json{{"topic", "-n"}, {"payload", "5"}});
  CHECK(problem({"events", "-n", "x"}).find("must be a number") != std::string::npos);
  CHECK(problem({"events", "-n"}).find("has no option -n") != std::string::npos);
}

TEST_CASE("a dash and a letter is never an argument by mistake") {
  for (const char letter : std::string("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")) {
    const std::string word = std::string("-") + letter;
    INFO(word);
    CHECK(problem({"publish", word, "x"}).starts_with("'publish' has no option -"));
    CHECK(problem({"subscribe", "t", word + "1"}).starts_with("'subscribe' has no option -"));
    CHECK(text_of(parsed({"publish", "t", "--", word}).arguments, "payload") == word);
  }
  CHECK(problem({"publish", "valve/set", "-r"}).find("mean --retain?") != std::string::npos);
  CHECK(problem({"publish", "t", "-q", "1"}).find("mean --qos?") != std::string::npos);
  CHECK(problem({"publish", "t", "-m", "x"}).find("Give PAYLOAD") != std::string::npos);
  CHECK(problem({"subscribe", "-t", "#"}).find("Give FILTER") != std::string::npos);
}

TEST_CASE("a negative number, a lone dash and the words behind -- are no options") {
  CHECK(parsed({"publish", "t", "-5"}).arguments["payload"] == "-5");
  CHECK(parsed({"publish", "t", "--", "--json"}).arguments["payload"] == "--json");
  CHECK(parsed({"publish", "t", "-"}).arguments["payload"] == "-");
}

TEST_CASE("all words that are left are filters") {
  CHECK(parsed({"subscribe", "a", "b/#", "--qos=1"}).arguments ==
        Json{{"filter", {"a", "b/#"}}, {"qos", 1U}});
}

TEST_CASE("the payload of publish comes from one place") {
  CHECK(parsed({"publish", "t"}).arguments == Json{{"topic", "t"}});
  CHECK(parsed({"publish", "t", "--file=x"}).file == "x");
  CHECK(parsed({"publish", "t", "--stdin"}).payload_stdin);
  CHECK(problem({"publish", "t", "x", "--stdin"}).starts_with("PAYLOAD, "));
  CHECK(problem({"publish", "t", "--file=x", "--payload-base64=eA=="}).starts_with("PAYLOAD, "));
}

TEST_CASE("help and version ask for no command") {
  CHECK(parsed({"--help"}).action == Action::help);
  CHECK(parsed({}).action == Action::help);
  CHECK(parsed({"-h"}).action == Action::help);
  CHECK(parsed({"--version"}).action == Action::version);
  CHECK(parsed({"clients", "--help"}).topic == "clients");
  CHECK(parsed({"help", "clients", "show"}).topic == "clients show");
  CHECK(parsed({"clients", "show", "x", "-h"}).topic == "clients show");
}

TEST_CASE("each command is found by its name, which has at most two words") {
  CHECK(parsed({"pair", "set", "gateway", "192.0.2.254"}).command->name == "pair set");
  CHECK(parsed({"pair", "set", "address", "b", "--help"}).topic == "pair set");
  CHECK(problem({"pair", "set"}).starts_with("'pair set' needs PART."));
  for (const Command& command : commands()) CHECK(std::ranges::count(command.name, ' ') <= 1);
}

TEST_CASE("what is wrong is said, with the usage") {
  CHECK(problem({"--json"}) == "No command is given. Run 'tandemqctl --help' for a list.");
  CHECK(problem({"dance"}) == "Unknown command 'dance'. Run 'tandemqctl --help' for a list.");
  CHECK(problem({"clients"}) ==
        "'clients' needs one more word: clients list, clients show, clients top, clients kick.");
  CHECK(problem({"clients", "show"}) ==
        "'clients show' needs CLIENT. Usage: tandemqctl clients show CLIENT");
  CHECK(problem({"clients", "show", "a", "b"}) ==
        "'b' is one word too many. Usage: tandemqctl clients show CLIENT");
  CHECK(problem({"status", "--retain"}) ==
        "'status' has no option --retain. Usage: tandemqctl status [--all]");
  CHECK(problem({"status", "--limit"}) == "--limit needs a value: --limit=VALUE.");
  CHECK(problem({"drops", "--follow=1"}).starts_with("--follow takes no value."));
  CHECK(problem({"publish", "t", "--qos=x"}).starts_with("'qos' must be a number from 0 to 2."));
  CHECK(problem({"publish", "t", "--qos=-1"}).starts_with("'qos' must be a number from 0 to 2."));
  CHECK(problem({"trace", "user", "x"})
            .starts_with("'subject' is 'user' and must be one of client, topic, address."));
}

TEST_CASE("a slip in a command or an option gets a proposal") {
  CHECK(problem({"stauts"}) ==
        "Unknown command 'stauts'. Did you mean 'status'? Run 'tandemqctl --help' for a list.");
  CHECK(problem({"client", "list"}).find("Did you mean 'clients list'?") != std::string::npos);
  CHECK(problem({"top"}).find("Did you mean 'clients top'?") != std::string::npos);
  CHECK(problem({"clients", "lst"}).find("Did you mean 'clients list'?") != std::string::npos);
  CHECK(problem({"drops", "--folow"}).find("Did you mean --follow?") != std::string::npos);
}

TEST_CASE("an old command or option is refused with the new one, which exists") {
  for (const Rename& row : renames()) {
    const std::string old_name(row.old_name);
    const std::string new_name(row.new_name);
    INFO(old_name);
    if (row.kind == NameKind::command) {
      for (const char* rest : {"", " x", " --json", " --help"})
        CHECK(problem(split_words(old_name + rest)).ends_with(" '" + new_name + "'."));
      // The new words are accepted, or lack only a positional argument.
      const std::string error = problem(split_words(new_name));
      CHECK((error.empty() || error.find("' needs ") != std::string::npos));
    } else if (row.kind == NameKind::option) {
      const std::string start = std::string(row.scope) + " ";
      for (const char* value : {"=5", " 5"}) {
        CHECK(problem(split_words(start + old_name + value))
                  .starts_with(old_name + " is now " + new_name));
        CHECK(problem(split_words(start + new_name + value)).empty());
      }
    }
  }
}

TEST_CASE("a flag selects the form of a command, with the arguments of that form") {
  for (const Command& command : commands()) {
    if (command.typed_as.empty()) continue;
    INFO(command.name);
    std::vector<std::string> words = split_words(command.typed_as);
    for (const CommandArgument& argument : command.arguments)
      if (argument.required) words.emplace_back("x");
    CHECK(parsed(words).command == &command);
  }
  CHECK(problem({"clients", "list", "--search=x"}).starts_with("--search needs --all."));
  CHECK_FALSE(problem({"clients", "list", "--all", "--queues"}).empty());
  CHECK_FALSE(problem({"witness", "delete", "--both", "--dry-run"}).empty());
}

TEST_CASE("there are at most 105 public commands, and one word to delete or to limit") {
  CHECK(public_commands().size() <= 105U);
  for (const Command& command : commands()) {
    INFO(command.name);
    for (const char* verb : {"remove", "revoke"})
      CHECK(typed_name(command).find(verb) == std::string_view::npos);
    for (const char* option : {"top", "rows"}) CHECK(find_argument(command, option) == nullptr);
  }
}
