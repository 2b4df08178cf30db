#include "admin/commands/command.hpp"

#include <iterator>
#include <set>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::string problem(std::string_view command, const Json& arguments) {
  const auto checked = check_arguments(*find_command(command), arguments);
  return checked ? "" : checked.error().text;
}

}  // namespace

TEST_CASE("every command has a name of its own, a sentence and columns") {
  std::set<std::string_view> names;
  for (const Command& command : commands()) {
    INFO(command.name);
    CHECK(names.insert(command.name).second);
    CHECK(command.description.ends_with('.'));
    CHECK_FALSE(std::empty(command.columns));
    CHECK(find_command(command.name) == &command);
  }
  CHECK(find_command("clients") == nullptr);
  CHECK(find_command("") == nullptr);
}

TEST_CASE("every argument is explained, and a required word stands before optional ones") {
  for (const Command& command : commands()) {
    bool optional = false;
    for (const CommandArgument& argument : command.arguments) {
      INFO(command.name, " ", argument.name);
      CHECK(argument.description.ends_with('.'));
      const bool plain = argument.kind == CommandArgument::Kind::word ||
                         argument.kind == CommandArgument::Kind::words;
      CHECK_FALSE((plain && argument.required && optional));
      optional = optional || (plain && !argument.required);
    }
  }
}

TEST_CASE("an option means the same in every command") {
  for (const Command& command : commands())
    for (const CommandArgument& mine : command.arguments)
      for (const Command& other : commands())
        for (const CommandArgument& theirs : other.arguments) {
          const auto is_option = [](const CommandArgument& a) {
            return a.kind == CommandArgument::Kind::option || a.kind == CommandArgument::Kind::flag;
          };
          if (!is_option(mine) || !is_option(theirs) || mine.name != theirs.name) continue;
          INFO(mine.name);
          CHECK(mine.kind == theirs.kind);
          // A path or a time is parsed as a text.
          const auto is_text = [](const CommandArgument& a) {
            return a.type == CommandArgument::Type::text || a.type == CommandArgument::Type::path ||
                   a.type == CommandArgument::Type::time;
          };
          CHECK((mine.type == theirs.type || (is_text(mine) && is_text(theirs))));
        }
}

TEST_CASE("arguments that a command does not take, or that are missing, are named") {
  CHECK(problem("clients show", {{"client", "a"}}).empty());
  CHECK(problem("clients show", Json::object()) == "'clients show' needs CLIENT.");
  CHECK(problem("clients show", {{"client", 1}}) == "'client' must be a text.");
  CHECK(problem("status", {{"x", 1}}) == "'status' has no argument 'x'.");
  CHECK(problem("status", Json::array()) == "The arguments must be an object.");
  CHECK(problem("publish", {{"topic", "t"}, {"file", "f"}}) == "'publish' has no argument 'file'.");
}

TEST_CASE("a value must be of its type and within its range") {
  const Json publish{{"topic", "t"}};
  const auto with = [&](const char* name, Json value) {
    Json arguments = publish;
    arguments[name] = std::move(value);
    return problem("publish", arguments);
  };
  CHECK(with("qos", 2U).empty());
  CHECK(with("qos", 3U) == "'qos' must be a number from 0 to 2.");
  CHECK(with("qos", -1) == "'qos' must be a number from 0 to 2.");
  CHECK(with("qos", "1") == "'qos' must be a number from 0 to 2.");
  CHECK(with("retain", true).empty());
  CHECK(with("retain", "yes") == "'retain' must be true or false.");
  CHECK(problem("subscribe", {{"filter", {"a", "b"}}}).empty());
  CHECK(problem("subscribe", {{"filter", Json::array()}}) ==
        "'filter' must be a list that is not empty.");
  CHECK(problem("subscribe", {{"filter", {1}}}) == "'filter' must be a text.");
  CHECK(problem("log level", {{"level", "loud"}}) ==
        "'level' is 'loud' and must be one of trace, debug, info, warn, error.");
}

TEST_CASE("the usage of a command shows what may be left out") {
  CHECK(usage_of(*find_command("status")) == "status [--all]");
  CHECK(usage_of(*find_command("queue peek")) ==
        "queue peek CLIENT [--limit=NUMBER] [--skip=NUMBER]");
  CHECK(usage_of(*find_command("subscribe")) == "subscribe FILTER... [--qos=NUMBER]");
  CHECK(usage_of(*find_command("drops")) ==
        "drops [--client=CLIENT] [--topic=TOPIC] [--since=SINCE] [--until=UNTIL] [--follow] "
        "[--limit=NUMBER]");
  CHECK(option_of("payload_base64") == "--payload-base64");
}

TEST_CASE("a command of a broker runs on the primary, unless it is about one node") {
  for (const char* name : {"clients list", "publish", "bridge apply", "subscribe", "verify"})
    CHECK_MESSAGE(is_for_primary(*find_command(name)), name);
  for (const char* name : {"status", "promote", "store info", "log level", "doctor", "console"})
    CHECK_FALSE_MESSAGE(is_for_primary(*find_command(name)), name);
}

TEST_CASE("a request has content where a command line has a path") {
  const Command& command = *find_command("tls set");
  const Json paths{{"cert", "/a"}, {"key", "/b"}};
  const Json contents{{"cert_pem", "a"}, {"key_pem", "b"}};
  CHECK(check_arguments(command, paths, ArgumentSource::command_line).has_value());
  CHECK(check_arguments(command, contents).has_value());
  CHECK_FALSE(check_arguments(command, contents, ArgumentSource::command_line).has_value());
  CHECK(problem("tls set", paths) == "'tls set' has no argument 'cert'.");
  CHECK(problem("tls set", {{"pkcs12_base64", "YQ=="}}).empty());
  CHECK_FALSE(check_arguments(command, Json::object(), ArgumentSource::command_line).has_value());
  CHECK_FALSE(problem("passwd list", {{"password_file", "/etc/shadow"}}).empty());
  CHECK(usage_of(*find_command("passwd set")).find("--password=") == std::string::npos);
}
