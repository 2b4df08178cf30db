#include "cli/command_line.hpp"

#include "base/edit_distance.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

using Kind = CommandArgument::Kind;
using Type = CommandArgument::Type;

constexpr std::size_t kSlipsMax = 3;  // The largest edit distance of a suggestion.

struct Option {
  std::string name;  // As it was written, without the dashes.
  std::optional<std::string> value;
};

struct Sorted {
  std::vector<std::string> plain;
  std::vector<Option> options;
};

// Returns null if the command has no such option. `option` is written without its dashes.
const CommandArgument* option_named(const Command& command, std::string_view option) {
  for (const CommandArgument& argument : command.arguments)
    if (!argument.is_positional() && option_of(argument.name).substr(2) == option) return &argument;
  return nullptr;
}

// An option means the same in every command, so it may also come before the command.
bool takes_value(std::string_view option) {
  for (const Command& command : commands())
    if (const auto* argument = option_named(command, option)) return argument->kind == Kind::option;
  return option == "socket";
}

Result<Sorted> sort_words(const std::vector<std::string>& words) {
  Sorted sorted;
  bool only_plain = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const bool is_option = !only_plain && word.size() > 1 && word.starts_with("-");
    if (word == "-h" && is_option) {
      sorted.options.push_back({"help", {}});
    } else if (!is_option || !word.starts_with("--")) {
      sorted.plain.push_back(word);
    } else if (word == "--") {
      only_plain = true;
    } else if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      sorted.options.push_back({word.substr(2, equals - 2), word.substr(equals + 1)});
    } else if (!takes_value(word.substr(2))) {
      sorted.options.push_back({word.substr(2), {}});
    } else if (i + 1 < words.size()) {
      sorted.options.push_back({word.substr(2), words[++i]});
    } else {
      return failure("{} needs a value: {}=VALUE.", word, word);
    }
  }
  return sorted;
}

// Few slips for the size of the word: three in a word of five letters make another one.
bool is_near(std::string_view wrong, std::string_view right, std::size_t& least) {
  const std::size_t slips = edit_distance(wrong, right);
  if (slips == 0 || slips >= least || slips * 3 > right.size()) return false;
  least = slips;
  return true;
}

// What the first one or two words were meant to be; empty: nothing looks like them.
std::string nearest_command(const std::vector<std::string>& plain) {
  std::size_t least = kSlipsMax + 1;
  std::string nearest;
  const std::string two = plain.size() > 1 ? fmt::format("{} {}", plain[0], plain[1]) : plain[0];
  for (const Command& command : public_commands()) {
    const std::string_view first = command.name.substr(0, command.name.find(' '));
    if (is_near(two, command.name, least)) nearest = command.name;
    if (is_near(plain.front(), first, least)) nearest = first;
  }
  if (!nearest.empty()) return nearest;
  for (const Command& command : public_commands())
    if (command.name.ends_with(" " + plain.front())) return std::string(command.name);
  return {};
}

// Returns the command that the first words name, longest first, and removes them. Null: none.
const Command* take_name(std::vector<std::string>& plain) {
  constexpr std::ptrdiff_t kNameWordsMax = 3;
  for (auto count = std::min(std::ssize(plain), kNameWordsMax); count > 0; --count) {
    const Command* command =
        find_command(join(std::span(plain.begin(), plain.begin() + count), " "));
    if (command == nullptr) continue;
    plain.erase(plain.begin(), plain.begin() + count);
    return command;
  }
  return nullptr;
}

std::string commands_beginning(const std::string& words) {
  std::string names;
  for (const Command& command : public_commands())
    if (command.name.starts_with(words + " ")) append_item(names, command.name);
  return names;
}

Result<const Command*> take_command(std::vector<std::string>& plain) {
  if (plain.empty()) return failure("No command is given. Run 'tandemqctl --help' for a list.");
  if (const Command* command = take_name(plain)) return command;
  if (const std::string longer = commands_beginning(join(plain, " ")); !longer.empty())
    return failure("'{}' needs one more word: {}.", join(plain, " "), longer);
  const std::string choices = commands_beginning(plain.front());
  const std::string nearest = nearest_command(plain);
  const std::string guess = nearest.empty() ? "" : fmt::format(" Did you mean '{}'?", nearest);
  if (!choices.empty())
    return failure("Unknown command '{} {}'.{} These exist: {}.", plain[0], plain[1], guess,
                   choices);
  return failure("Unknown command '{}'.{} Run 'tandemqctl --help' for a list.", plain.front(),
                 guess);
}

// A number as a number, what is none as text: check_arguments() then says what is allowed.
Json value_of(const CommandArgument& argument, const std::string& text) {
  if (argument.type != Type::number) return text;
  const auto number = parse_number<std::uint64_t>(text);
  return number ? Json(*number) : Json(text);
}

std::string nearest_option(const Command& command, std::string_view wrong) {
  std::size_t least = kSlipsMax + 1;
  std::string nearest;
  for (const CommandArgument& argument : command.arguments)
    if (!argument.is_positional() && is_near(wrong, name_of(argument).substr(2), least))
      nearest = name_of(argument);
  return nearest.empty() ? "" : fmt::format(" Did you mean {}?", nearest);
}

Result<void> take_option(Request& request, const Option& option) {
  const CommandArgument* const argument = option_named(*request.command, option.name);
  const std::string name(request.command->name);
  if (argument == nullptr)
    return failure("'{}' has no option --{}.{}", name, option.name,
                   nearest_option(*request.command, option.name));
  if (argument->kind == Kind::flag && option.value)
    return failure("--{} takes no value.", option.name);
  if (argument->name == "file") {
    request.file = *option.value;
  } else if (argument->name == "stdin") {
    request.payload_stdin = true;
  } else if (argument->name == "name" && request.arguments.contains("name")) {  // Repeatable.
    request.arguments["name"] =
        fmt::format("{},{}", text_of(request.arguments, "name"), *option.value);
  } else {
    request.arguments[std::string(argument->name)] =
        argument->kind == Kind::flag ? Json(true) : value_of(*argument, *option.value);
  }
  return {};
}

// "-n N" is --limit=N, where a command has that.
void take_short_limit(const Command& command, std::vector<std::string>& plain,
                      std::vector<Option>& options) {
  const auto dash = std::find(plain.begin(), plain.end(), "-n");
  if (find_argument(command, "limit") == nullptr || dash == plain.end() || dash + 1 == plain.end())
    return;
  options.push_back({"limit", *(dash + 1)});
  plain.erase(dash, dash + 2);
}

Result<void> take_plain(Request& request, const std::vector<std::string>& plain) {
  std::size_t used = 0;
  for (const CommandArgument& argument : request.command->arguments) {
    if (used >= plain.size()) break;
    if (argument.kind == Kind::word) {
      request.arguments[std::string(argument.name)] = value_of(argument, plain[used++]);
    } else if (argument.kind == Kind::words) {
      Json list = Json::array();
      while (used < plain.size()) list.push_back(plain[used++]);
      request.arguments[std::string(argument.name)] = std::move(list);
    }
  }
  if (used < plain.size()) return failure("'{}' is one word too many.", plain[used]);
  return {};
}

Result<void> check(const Request& request) {
  const int payloads = (request.arguments.contains("payload") ? 1 : 0) +
                       (request.arguments.contains("payload_base64") ? 1 : 0) +
                       (request.file.empty() ? 0 : 1) + (request.payload_stdin ? 1 : 0);
  if (payloads > 1)
    return failure("PAYLOAD, --payload-base64, --file and --stdin exclude each other.");
  return check_arguments(*request.command, request.arguments);
}

// Extracts the options that are common to all commands.
Request take_common(std::vector<Option>& options) {
  Request request;
  std::vector<Option> others;
  for (Option& option : options) {
    if (option.name == "socket" && option.value) {
      request.socket = std::move(*option.value);
    } else if (option.name == "json" && !option.value) {
      request.json = true;
    } else if (option.name == "help" && !option.value) {
      request.action = Request::Action::help;
    } else if (option.name == "version" && !option.value) {
      request.action = Request::Action::version;
    } else {
      others.push_back(std::move(option));
    }
  }
  options = std::move(others);
  return request;
}

}  // namespace

Result<Request> parse_words(const std::vector<std::string>& words) {
  Result<Sorted> sorted = sort_words(words);
  if (!sorted) return tl::unexpected(sorted.error());
  std::vector<std::string>& plain = sorted->plain;
  Request request = take_common(sorted->options);
  const bool asks_help = request.action == Request::Action::help;
  if (request.action == Request::Action::version) {
    for (const Option& option : sorted->options) request.verbose |= option.name == "verbose";
    return request;
  }
  if (asks_help || (!plain.empty() && plain.front() == "help")) {
    if (!asks_help) plain.erase(plain.begin());
    request.action = Request::Action::help;
    const Command* command = take_name(plain);
    if (plain.size() > 2) plain.resize(2);
    request.topic = command != nullptr ? std::string(command->name) : join(plain, " ");
    return request;
  }
  const Result<const Command*> command = take_command(plain);
  if (!command) return tl::unexpected(command.error());
  request.command = *command;
  take_short_limit(**command, plain, sorted->options);
  Result<void> taken = take_plain(request, plain);
  for (const Option& option : sorted->options)
    if (taken) taken = take_option(request, option);
  if (taken) taken = check(request);
  if (taken) return request;
  return failure("{} Usage: tandemqctl {}", taken.error().text, usage_of(*request.command));
}

}  // namespace tandemq
