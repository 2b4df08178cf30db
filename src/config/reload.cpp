#include "config/reload.hpp"

#include "base/fmt.hpp"
#include "config/options/options.hpp"
#include "config/options/secret_values.hpp"

namespace tandemq {

std::vector<ReloadChange> compare(const Config& running, const Config& wanted) {
  std::vector<ReloadChange> changes;
  for (const ConfigOption& option : config_options()) {
    if (values_of(running, option) == values_of(wanted, option)) continue;
    changes.push_back({std::string(option.key), value_of(running, option), value_of(wanted, option),
                       option.reload == ConfigOption::Reload::live});
  }
  return changes;
}

Config merged(Config running, const Config& wanted) {
  for (const ConfigOption& option : config_options())
    if (option.reload == ConfigOption::Reload::live) copy_value(wanted, running, option);
  running.zero_keys = wanted.zero_keys;
  running.places = wanted.places;
  return running;
}

std::string describe_change(const ReloadChange& change) {
  return fmt::format(
      "{}: '{}' to '{}', {}", change.key, without_secrets(change.key, change.running),
      without_secrets(change.key, change.wanted), change.live ? "in effect" : "needs a restart");
}

}  // namespace tandemq
