#include "config/command_words.hpp"

#include "base/text.hpp"
#include "config/options/secret_values.hpp"

#include <cerrno>
#include <cstring>
#include <string_view>

#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::string_view kShellCharacters = "'\"`$|&;<>()*?\\~#";

}  // namespace

Result<std::vector<std::string>> parse_command(const std::string& text) {
  const std::string shown = without_arguments(text);
  if (text.find_first_of(kShellCharacters) != std::string::npos)
    return failure(
        "'{}': expected a program and its arguments, separated by spaces, without quotes, "
        "variables or wildcards; put anything that needs a shell into a script",
        shown);
  std::vector<std::string> words = split_words(text, kBlanks);
  if (words.empty() || !words[0].starts_with('/'))
    return failure("'{}': expected the absolute path of a program, then its arguments", shown);
  if (::access(words[0].c_str(), X_OK) != 0)
    return failure("'{}': {} cannot be run: {}", shown, words[0], std::strerror(errno));
  return words;
}

Result<std::vector<std::string>> parse_command(std::string_view key, const std::string& text) {
  if (text.empty()) return std::vector<std::string>();
  auto words = parse_command(text);
  if (!words) return failure("{}: {}", key, words.error().text);
  return words;
}

}  // namespace tandemq
