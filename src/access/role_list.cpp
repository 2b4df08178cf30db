#include "access/role_list.hpp"

#include "base/utf8.hpp"

#include <algorithm>

namespace tandemq {

Result<std::vector<std::string>> parse_role_list(const StrictJson& value, std::size_t count_max,
                                                 std::size_t name_size_max) {
  std::vector<std::string> roles;
  const auto add = [&](const StrictJson& name) {
    if (!name.is_string()) return false;
    const auto& text = name.get_ref<const std::string&>();
    if (text.empty() || text.size() > name_size_max || !is_mqtt_utf8(text)) return false;
    if (std::find(roles.begin(), roles.end(), text) == roles.end()) roles.push_back(text);
    return roles.size() <= count_max;
  };
  if (value.is_array() ? std::all_of(value.begin(), value.end(), add) : add(value)) return roles;
  return failure("is not a list of role names, at most {} of {} bytes", count_max, name_size_max);
}

}  // namespace tandemq
