// arguments: short forms for the rows of the command table. Constants.
#pragma once

#include "admin/commands/command.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace tandemq::arguments {

constexpr CommandArgument word(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::word, CommandArgument::Type::text, true, 0, {}, about};
}
constexpr CommandArgument words(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::words, CommandArgument::Type::text, true, 0, {}, about};
}
constexpr CommandArgument maybe_word(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::word, CommandArgument::Type::text, false, 0, {}, about};
}
constexpr CommandArgument choice(std::string_view name, bool required,
                                 std::span<const std::string_view> allowed,
                                 std::string_view about) {
  return {name, CommandArgument::Kind::word, CommandArgument::Type::text, required, 0, allowed,
          about};
}
constexpr CommandArgument text(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, {}, about};
}
constexpr CommandArgument path_word(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::word, CommandArgument::Type::path, true, 0, {}, about};
}
constexpr CommandArgument path(std::string_view name, bool required, std::string_view about) {
  return {name, CommandArgument::Kind::option, CommandArgument::Type::path, required, 0, {}, about};
}
constexpr CommandArgument number(std::string_view name, std::uint32_t max, std::string_view about) {
  return {name, CommandArgument::Kind::option, CommandArgument::Type::number, false, max, {},
          about};
}
constexpr CommandArgument flag(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::flag, CommandArgument::Type::yes, false, 0, {}, about};
}

}  // namespace tandemq::arguments
