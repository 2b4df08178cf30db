// command_table: the parts of the command table, one *_commands.cpp for each subject, and the short
// forms in which their entries are written. A part holds everything about a command except what
// it does: that is its handler in admin/handlers, or in src/cli if tandemqctl does the work.
#pragma once

#include "admin/commands/command.hpp"

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>

namespace tandemq::command_table {

struct TablePart {
  std::span<const Command> entries;
  const char* responses;  // The fields of their responses; see response_schemas.hpp.
};
TablePart node_commands();
TablePart pair_commands();
TablePart bridge_commands();
TablePart client_commands();
TablePart store_commands();
TablePart access_commands();
TablePart config_commands();

using Response = Command::Response;
using Effect = Command::Effect;
using Group = Command::Group;
using Place = Command::Place;
using Kind = CommandArgument::Kind;
using Type = CommandArgument::Type;
using Show = CommandColumn::Show;
using Columns = std::initializer_list<CommandColumn>;

// These are consteval because g++ 12 rejects other calls in a constexpr initializer_list.

// ---- Positional arguments, which are required.
consteval CommandArgument word(std::string_view name, std::string_view description) {
  return {name, Kind::word, Type::text, true, 0, {}, description};
}
consteval CommandArgument words(std::string_view name, std::string_view description) {
  return {name, Kind::words, Type::text, true, 0, {}, description};
}
consteval CommandArgument path_word(std::string_view name, std::string_view description) {
  return {name, Kind::word, Type::path, true, 0, {}, description};
}

// ---- Options, which may be left out.
consteval CommandArgument text(std::string_view name, std::string_view description) {
  return {name, Kind::option, Type::text, false, 0, {}, description};
}
consteval CommandArgument path(std::string_view name, std::string_view description) {
  return {name, Kind::option, Type::path, false, 0, {}, description};
}
consteval CommandArgument moment(std::string_view name, std::string_view description) {
  return {name, Kind::option, Type::time, false, 0, {}, description};
}
consteval CommandArgument number(std::string_view name, std::uint32_t max,
                                 std::string_view description) {
  return {name, Kind::option, Type::number, false, max, {}, description};
}
consteval CommandArgument flag(std::string_view name, std::string_view description) {
  return {name, Kind::flag, Type::boolean, false, 0, {}, description};
}

// ---- Variations of both.
consteval CommandArgument optional(CommandArgument argument) {
  argument.required = false;
  return argument;
}
consteval CommandArgument required(CommandArgument argument) {
  argument.required = true;
  return argument;
}
consteval CommandArgument positional(CommandArgument argument) {
  argument.kind = Kind::word;
  return required(argument);
}
consteval CommandArgument one_of(std::span<const std::string_view> allowed,
                                 CommandArgument argument) {
  argument.allowed = allowed;
  return argument;
}
consteval CommandArgument local(CommandArgument argument) {
  argument.local = true;
  return argument;
}
consteval CommandArgument api_only(CommandArgument argument) {
  argument.api_only = true;
  return argument;
}
consteval CommandArgument secret(CommandArgument argument) {
  argument.secret = true;
  return argument;
}

// ---- Arguments that several subjects share.
inline constexpr CommandArgument kLimit =
    number("limit", UINT32_MAX, "The maximum number of rows.");
// See period_of() in admin/handlers/timeline_query.hpp.
inline constexpr CommandArgument kSince =
    moment("since", "The start, in local time: 03:10, '2027-01-01 03:10', yesterday or 2h (ago).");
inline constexpr CommandArgument kUntil = moment("until", "The end, in the same forms as --since.");
inline constexpr CommandArgument kConfigFile =
    path("config", "Read the settings from this file instead of a running broker.");
// The next three belong to each command that makes a version of the configuration.
inline constexpr CommandArgument kAuthor =
    text("author", "The author for 'config history' (default: your login name).");
inline constexpr CommandArgument kDryRun = flag("dry_run", "Only show what would change.");
inline constexpr CommandArgument kIfVersion =
    number("if_version", UINT32_MAX, "Fail unless this is the current version.");
// See harm.hpp.
inline constexpr CommandArgument kAcceptHarm =
    flag("force", "Go ahead even if messages or sessions are lost.");

}  // namespace tandemq::command_table
