#include "admin/commands/command.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/units.hpp"
#include "config/renames.hpp"

#include <algorithm>

namespace tandemq {
namespace {

using ArgumentKind = CommandArgument::Kind;
using ArgumentType = CommandArgument::Type;

Result<void> check_text(const CommandArgument& argument, const Json& value) {
  if (!value.is_string()) return failure(quote(argument.name) + " must be a text.");
  const auto& text = value.get_ref<const std::string&>();
  if (argument.allowed.empty()) return {};
  if (std::find(argument.allowed.begin(), argument.allowed.end(), text) != argument.allowed.end())
    return {};
  return failure("{} is '{}' and must be one of {}.", quote(argument.name), text,
                 join(argument.allowed));
}

Result<void> check_value(const CommandArgument& argument, const Json& value) {
  if (argument.kind == ArgumentKind::words) {
    if (!value.is_array() || value.empty())
      return failure(quote(argument.name) + " must be a list that is not empty.");
    for (const Json& item : value)
      if (auto checked = check_text(argument, item); !checked) return checked;
    return {};
  }
  switch (argument.type) {
    case ArgumentType::text:
    case ArgumentType::path:
    case ArgumentType::time:
      return check_text(argument, value);
    case ArgumentType::boolean:
      if (!value.is_boolean()) return failure(quote(argument.name) + " must be true or false.");
      return {};
    case ArgumentType::number:
      break;
  }
  const bool fits = value.is_number_unsigned() && value.get<std::uint64_t>() <= argument.max;
  if (fits) return {};
  const TimeUnit* const unit = time_unit_of(argument.name);
  return failure("{} must be a number from 0 to {}{}.", quote(argument.name), argument.max,
                 unit != nullptr ? fmt::format(", in whole {}", unit->plural) : "");
}

std::string usage_of(const CommandArgument& argument) {
  std::string text = name_of(argument);
  if (argument.kind == ArgumentKind::words) text += "...";
  if (argument.kind == ArgumentKind::option)
    text += argument.type == ArgumentType::number ? "=NUMBER" : "=" + to_upper(argument.name);
  return argument.required ? text : fmt::format("[{}]", text);
}

}  // namespace

const Command* find_command(std::string_view name) {
  const auto all = commands();
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Command& c) { return c.name == name; });
  return found == all.end() ? nullptr : &*found;
}

std::map<std::string, const Command*> forms_of(const Command& command) {
  const std::string start = std::string(command.name) + " --";
  std::map<std::string, const Command*> forms;
  for (const Command& form : commands())
    if (form.typed_as.starts_with(start))
      forms[std::string(form.typed_as.substr(command.name.size() + 1))] = &form;
  return forms;
}

std::string_view typed_name(const Command& command) {
  return command.typed_as.empty() ? command.name : command.typed_as;
}

std::string old_command_error(std::string_view name) {
  const Rename* const row = find_rename(NameKind::command, name);
  if (row == nullptr) return {};
  const Command* const kept = find_command(name);
  return kept != nullptr && kept->api_only
             ? fmt::format("'{}' is now only in the HTTP API. Use '{}'.", name, row->new_name)
             : fmt::format("'{}' is now '{}'.", name, row->new_name);
}

const CommandArgument* find_argument(const Command& command, std::string_view name) {
  const auto found = std::find_if(command.arguments.begin(), command.arguments.end(),
                                  [&](const CommandArgument& a) { return a.name == name; });
  return found == command.arguments.end() ? nullptr : &*found;
}

bool is_for_broker(const Command& command) {
  return command.place != Command::Place::offline && command.place != Command::Place::assisted;
}

bool is_for_primary(const Command& command) {
  return command.place == Command::Place::primary;
}

std::optional<ConsoleRole> lowest_role(const Command& command) {
  if (!is_for_broker(command) || command.group == Command::Group::internal) return std::nullopt;
  switch (command.effect) {
    case Command::Effect::reads:
      return ConsoleRole::viewer;
    case Command::Effect::reads_sensitive:
    case Command::Effect::changes:
      return ConsoleRole::operator_;
    case Command::Effect::configures:
      return ConsoleRole::admin;
    case Command::Effect::grants_access:
      break;
  }
  return std::nullopt;
}

Result<void> check_arguments(const Command& command, const Json& arguments, ArgumentSource source) {
  const auto applies = [source](const CommandArgument& argument) {
    return source == ArgumentSource::request ? !argument.local : !argument.api_only;
  };
  if (!arguments.is_object()) return failure("The arguments must be an object.");
  for (const auto& [name, value] : arguments.items()) {
    const CommandArgument* argument = find_argument(command, name);
    const Rename* const old =
        argument != nullptr ? nullptr
                            : find_rename(NameKind::option, option_of(name), typed_name(command));
    if (old != nullptr) return failure("'{}' is now '{}'.", name, old->new_name.substr(2));
    if (argument == nullptr || !applies(*argument))
      return failure("'{}' has no argument {}.", command.name, quote(name));
    if (auto checked = check_value(*argument, value); !checked) return checked;
  }
  for (const CommandArgument& argument : command.arguments)
    if (argument.required && applies(argument) && !arguments.contains(std::string(argument.name)))
      return failure("'{}' needs {}.", typed_name(command), to_upper(argument.name));
  return {};
}

std::string usage_of(const Command& command) {
  std::string text(typed_name(command));
  for (const CommandArgument& argument : command.arguments)
    if (!argument.api_only) text += " " + usage_of(argument);
  return text;
}

std::string name_of(const CommandArgument& argument) {
  return argument.is_positional() ? to_upper(argument.name) : option_of(argument.name);
}

std::string option_of(std::string_view name) {
  std::string text = "--" + std::string(name);
  std::replace(text.begin(), text.end(), '_', '-');
  return text;
}

}  // namespace tandemq
