#include "config/load.hpp"

#include "base/ensure.hpp"
#include "config/check.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/options/options.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/core.h>

namespace tandemq {
namespace {

// Without the number of the line.
std::string_view source_of(std::string_view place) {
  return place.substr(0, place.rfind(':'));
}

// A later file also wins over the listener that an earlier one has at the same address.
void drop_replaced(std::vector<ListenerConfig>& listeners, std::vector<std::string_view>& files) {
  for (std::size_t i = 0; i + 1 < listeners.size(); ++i) {
    if (files[i] == files.back() || !have_same_address(listeners[i], listeners.back())) continue;
    listeners.erase(listeners.begin() + static_cast<std::ptrdiff_t>(i));
    files.erase(files.begin() + static_cast<std::ptrdiff_t>(i));
    return;
  }
}

void apply(const SettingList& list, LoadedConfig& loaded) {
  loaded.findings.insert(loaded.findings.end(), list.findings.begin(), list.findings.end());
  std::map<std::string, std::string> places;  // Where each key was set last.
  std::vector<std::string_view> files;        // Of each listener.
  for (const Setting& setting : list.settings) {
    const ConfigOption* option = find_option(setting.key);
    ENSURE(option != nullptr, "a list of settings holds known keys only");
    const auto [last, is_first] = places.try_emplace(setting.key, setting.place);
    // A later file wins over an earlier one; twice in one file is a mistake.
    if (!is_first && !is_repeatable(*option) &&
        source_of(last->second) == source_of(setting.place)) {
      loaded.findings.push_back(
          {Finding::Severity::error,
           fmt::format("{}: {} was set before, at {}", setting.place, setting.key, last->second)});
      continue;
    }
    last->second = setting.place;
    // A list of the command line takes the place of the file's, it does not continue it.
    if (is_first) clear_value(loaded.config, *option);
    const auto done = set_value(loaded.config, *option, setting.value);
    if (!done) {
      loaded.findings.push_back(
          {Finding::Severity::error, fmt::format("{}: {}", setting.place, done.error().text)});
    } else if (loaded.config.listeners.size() > files.size() && setting.key == "listener") {
      files.push_back(source_of(setting.place));
      drop_replaced(loaded.config.listeners, files);
    }
  }
}

constexpr Milliseconds kFollowerTimeoutMin = 10s;  // A long line may be slow, and lose packets.

// A follower gets the settings of the pair at the other site. These are true at that site only.
void adjust_for_follower(Config& config) {
  if (config.follower.of.empty()) return;
  config.replication.timeout = std::max(config.replication.timeout, kFollowerTimeoutMin);
  config.failover = {};
  config.failover.policy = FailoverPolicy::manual;
  config.witness = {};
}

}  // namespace

LoadedConfig make_config(const SettingList& file, const SettingList& command_line) {
  LoadedConfig loaded;
  apply(file, loaded);
  apply(command_line, loaded);
  // What is wrong by itself would only be reported twice.
  if (any_error(loaded.findings)) return loaded;
  if (loaded.config.listeners.empty()) {
    auto listener = parse_listener_url(kDefaultListener);
    ENSURE(listener.has_value(), "the default listener is a listener");
    loaded.config.listeners.push_back(std::move(*listener));
  }
  adjust_for_follower(loaded.config);
  const std::vector<Finding> found = check_config(loaded.config);
  loaded.findings.insert(loaded.findings.end(), found.begin(), found.end());
  return loaded;
}

}  // namespace tandemq
