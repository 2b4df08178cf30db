#include "daemon/node/first_users.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/options/environment.hpp"
#include "config/text_files.hpp"
#include "server/shared_config/managed_items.hpp"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include <unistd.h>

namespace tandemq {
namespace {

// A managed users.file is the only source, because the next poll would remove other users.
bool uses_users_variable(const Config& config, std::string_view variable) {
  return !variable.empty() && config.auth.password_file.empty() && !manages_plain_users(config);
}

bool uses_users_file(const Config& config) {
  return !config.users_file.empty() && config.auth.password_file.empty();
}

}  // namespace

std::string take_users_variable() {
  std::string users;
  std::vector<std::string> names;
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry) {
    std::string_view value = *entry;
    const std::string_view name = take_until(value, '=');
    // A Docker link repeats the variables of another container, with a prefix.
    if (!name.ends_with(kUsersVariable) || value.empty()) continue;
    if (name == kUsersVariable) users = trim(value);
    names.emplace_back(name);
    std::fill_n(*entry + name.size() + 1, value.size(), '\0');
  }
  for (const std::string& name : names) ::unsetenv(name.c_str());
  return users;
}

std::string first_users_sources(const Config& config, std::string_view variable) {
  std::string sources(uses_users_variable(config, variable) ? kUsersVariable : "");
  if (uses_users_file(config)) append_item(sources, "users.file (TANDEMQ_USERS_FILE)", " and ");
  return sources;
}

Result<PlainUsers> read_first_users(const Config& config, std::string_view variable) {
  Result<PlainUsers> users = PlainUsers();
  if (uses_users_file(config)) {
    const auto text = read_service_file(config.users_file);
    if (!text) return failure(with_variables("users.file: " + text.error().text, config));
    users = parse_users_file(config, *text);
  }
  if (!users || !uses_users_variable(config, variable)) return users;
  if (const auto added = add_user_words(variable, *users); !added)
    return failure("{}, {}", kUsersVariable, added.error().text);
  return users;
}

Result<PlainUsers> parse_users_file(const Config& config, std::string_view text) {
  PlainUsers users;
  if (const auto added = add_user_lines(text, users); !added)
    return failure(with_variables(
        fmt::format("users.file = {}, {}", config.users_file, added.error().text), config));
  return users;
}

}  // namespace tandemq
