#include "cli/completion.hpp"

#include "admin/commands/command.hpp"
#include "base/text.hpp"
#include "config/options/options.hpp"

namespace tandemq {
namespace {

using Kind = CommandArgument::Kind;

std::set<std::string> options_of(const Command* command) {
  std::set<std::string> options = {"--help", "--json", "--socket="};
  if (command == nullptr) return options;
  for (const auto& form : forms_of(*command)) options.insert(form.first);
  for (const CommandArgument& argument : command->arguments)
    if (!argument.is_positional() && !argument.api_only)
      options.insert(option_of(argument.name) + (argument.kind == Kind::option ? "=" : ""));
  return options;
}

// The finished words of a command line.
struct TypedWords {
  std::string line;  // The words without options, such as "queue peek ".
  const Command* command = nullptr;
  int arguments = 0;  // The number of words in `line` after the command.
  std::string socket;
  std::string open_option;  // The option whose value comes next, such as "--client".
};

TypedWords read_typed_words(std::span<const std::string> words) {
  TypedWords typed;
  for (const std::string& word : words) {
    if (!typed.open_option.empty()) {
      if (typed.open_option == "--socket") typed.socket = word;
      typed.open_option.clear();
    } else if (word.starts_with("--socket=")) {
      typed.socket = word.substr(word.find('=') + 1);
    } else if (typed.command != nullptr && forms_of(*typed.command).contains(word)) {
      typed.command = forms_of(*typed.command).at(word);
    } else if (options_of(typed.command).contains(word + "=")) {
      typed.open_option = word;
    } else if (!word.starts_with("-")) {
      ++typed.arguments;
      for (const Command& command : public_commands()) {
        if (command.name != typed.line + word) continue;
        typed.command = &command;
        typed.arguments = 0;
      }
      typed.line += word + " ";
    }
  }
  return typed;
}

// Returns the argument whose value comes next, or null.
const CommandArgument* next_argument(const TypedWords& typed) {
  if (typed.command == nullptr) return nullptr;
  int place = typed.arguments;
  for (const CommandArgument& argument : typed.command->arguments) {
    if (option_of(argument.name) == typed.open_option) return &argument;
    if (typed.open_option.empty() && argument.kind == Kind::word && place-- == 0) return &argument;
  }
  return nullptr;
}

// Returns the clients, users or bridges that the argument with the JSON key `key` can name.
std::set<std::string> names_from_broker(const TypedWords& typed, const std::string& key,
                                        const std::string& prefix, const AskForRows& ask_broker) {
  constexpr unsigned kOfferedMax = 1'000;
  Request request;
  request.socket = typed.socket;
  if (key == "client") {
    request.command = find_command("devices list");
    request.arguments = Json{{"search", prefix}, {"limit", kOfferedMax}};
  } else if (key == "user") {
    request.command = find_command("passwd list");
    request.arguments = Json{{"search", prefix}, {"limit", kOfferedMax}};
  } else if (key == "name" && typed.command->group == Command::Group::bridges) {
    request.command = find_command("bridge list");
    request.arguments["all"] = true;
  }
  std::set<std::string> names;
  if (request.command == nullptr || !ask_broker) return names;
  for (const Json& row : ask_broker(request)) {
    const std::string text = text_of(row, key.c_str());
    if (!text.empty() && text.front() != '-' && is_alphanumeric_or("-_.:/@+,", text))
      names.insert(text);
  }
  return names;
}

std::set<std::string> argument_values(const TypedWords& typed, const std::string& prefix,
                                      const AskForRows& ask_broker) {
  const CommandArgument* const argument = next_argument(typed);
  if (argument == nullptr) return {};
  const bool is_traced_client = argument->name == "value" && typed.line.ends_with(" client ");
  const std::string key(is_traced_client ? std::string_view("client") : argument->name);
  std::set<std::string> values = names_from_broker(typed, key, prefix, ask_broker);
  values.insert(argument->allowed.begin(), argument->allowed.end());
  if (key == "key" && typed.command->group == Command::Group::settings)
    for (const ConfigOption& option : config_options()) values.emplace(option.key);
  return values;
}

}  // namespace

std::set<std::string> completions(const std::vector<std::string>& words,
                                  const AskForRows& ask_broker) {
  if (words.empty()) return {};
  TypedWords typed = read_typed_words(std::span(words).first(words.size() - 1));
  const std::string& last = words.back();
  if (last.starts_with("-")) {
    const std::size_t equals = last.find('=');
    if (equals == std::string::npos) return options_of(typed.command);
    typed.open_option = last.substr(0, equals);
    std::set<std::string> options;
    for (const std::string& value : argument_values(typed, last.substr(equals + 1), ask_broker))
      options.insert(typed.open_option + "=" + value);
    return options;
  }
  std::set<std::string> found = argument_values(typed, last, ask_broker);
  for (const Command& command : public_commands()) {
    if (!typed.open_option.empty() || !command.name.starts_with(typed.line)) continue;
    std::string_view rest = command.name.substr(typed.line.size());
    found.emplace(take_until(rest, ' '));
  }
  return found;
}

}  // namespace tandemq
