#include "config/pushed_settings.hpp"

#include "base/checksum.hpp"
#include "config/listener_url.hpp"
#include "config/options.hpp"
#include "config/shared_settings.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::string_view kListener = "listener";
constexpr std::string_view kHead =
    "# Copied from the other node by 'tandemqctl pair push'. To change a setting, edit the\n"
    "# configuration file of this node: the last change wins.\n";

using Values = std::map<std::string, std::vector<std::string>, std::less<>>;  // By their keys.

// Keys that only a newer version knows are left out.
Values values_in(const PushedFiles& files, const char* name) {
  Values values;
  const auto found = files.find(name);
  if (found == files.end()) return values;
  for (Setting& setting : parse_config_text(found->second, name).settings)
    values[setting.key].push_back(std::move(setting.value));
  return values;
}

std::string text_of(const Values& values) {
  std::string text(kHead);
  for (const auto& [key, all] : values)
    for (const std::string& value : all) text += key + " = " + value + "\n";
  return text;
}

// The value with other names of the files that it names.
std::string with_files(const ConfigOption& option, const std::string& value, const Rename& rename) {
  if (names_file(option)) return value.empty() ? value : rename(option.key, value);
  if (option.key != kListener) return value;
  const auto listener = parse_listener_url(value);
  return listener ? with_files(*listener, rename) : value;
}

// The same on two nodes that keep the same files in different places.
std::string checksum_of(const ConfigOption& option, const std::vector<std::string>& values,
                        const ReadFile& read) {
  const auto content = [&](std::string_view, const std::string& path) {
    return std::to_string(checksum(read(path).value_or("")));
  };
  std::string text;
  for (const std::string& value : values)
    if (!value.empty()) text += with_files(option, value, content) + "\n";
  return std::to_string(checksum(text));
}

// ---------------------------------------------------------------- listeners

const ListenerConfig* find_same_listener(const std::vector<ListenerConfig>& all,
                                         const ListenerConfig& wanted) {
  const auto found = std::find_if(all.begin(), all.end(), [&](const ListenerConfig& one) {
    return one.scheme == wanted.scheme && one.host == wanted.host && one.port == wanted.port;
  });
  return found == all.end() ? nullptr : &*found;
}

// Names without a folder are those of pushed files.
std::string with_folder(std::string_view, const std::string& path) {
  return path.find('/') == std::string::npos ? "./" + path : path;
}

// A certificate for other names than ours belongs to the other node alone: ours stays.
std::string adapted(const ListenerConfig& theirs, const ListenerConfig& ours,
                    const ReadFile& read) {
  const ConfigOption& option = *find_option(kListener);
  if (checksum_of(option, {theirs.url}, read) == checksum_of(option, {ours.url}, read))
    return with_files(ours, with_folder);
  if (!theirs.tls || theirs.tls->cert.empty() || ours.tls->cert.empty()) return theirs.url;
  const auto their_cert = read(theirs.tls->cert);
  const auto our_cert = read(ours.tls->cert);
  if (!their_cert || !our_cert || have_same_names(*their_cert, *our_cert)) return theirs.url;
  return with_files(theirs, [&](std::string_view what, const std::string& path) {
    const std::string& own = what == "cert"   ? ours.tls->cert
                             : what == "key"  ? ours.tls->key
                             : what == "ocsp" ? ours.tls->ocsp
                                              : path;
    return own == path || own.empty() ? path : with_folder(what, own);
  });
}

// Theirs, in our order, and ours that have an address of this machine.
std::vector<std::string> merged_listeners(const std::vector<std::string>& pushed, const Config& own,
                                          const ReadFile& read) {
  std::vector<ListenerConfig> theirs;
  for (const std::string& url : pushed)
    if (auto listener = parse_listener_url(url)) theirs.push_back(std::move(*listener));
  std::vector<std::string> urls;
  for (const ListenerConfig& ours : own.listeners) {
    const ListenerConfig* const same = find_same_listener(theirs, ours);
    if (same != nullptr) urls.push_back(adapted(*same, ours, read));
    if (same == nullptr && !is_shared(ours, own)) urls.push_back(with_files(ours, with_folder));
  }
  for (const ListenerConfig& one : theirs)
    if (find_same_listener(own.listeners, one) == nullptr) urls.push_back(one.url);
  return urls;
}

template <class May>
PushedFiles without_replaced(PushedFiles kept, const Config& own, const ReadFile& read, May may) {
  const Values replaced = values_in(kept, kPushedReplaced);
  Values settings = values_in(kept, kPushedSettings);
  std::erase_if(settings, [&](const auto& setting) {
    const ConfigOption& option = *find_option(setting.first);
    const auto before = replaced.find(setting.first);
    const bool is_same =
        before != replaced.end() &&
        before->second.front() == checksum_of(option, values_of(own, option), read);
    return !is_same && may(option);
  });
  kept[kPushedSettings] = text_of(settings);
  return kept;
}

Result<PushedFiles> files_of(const Config& config, const ReadFile& read, bool for_pair) {
  PushedFiles files;
  Values values;
  std::optional<Error> error;
  std::string place;  // Before the name of a file.
  const auto take = [&](std::string_view what, const std::string& path) {
    auto text = read(path);
    if (!text) error = text.error();
    std::string name = place + std::string(what);
    files[name] = text.value_or("");
    return name;
  };
  for (const ConfigOption& option : config_options()) {
    if (!is_shared(option) || (!for_pair && is_of_pair(option.key))) continue;
    std::vector<std::string>& all = values[std::string(option.key)];
    for (const std::string& value : values_of(config, option))
      all.push_back(with_files(option, value, take));
    if (all.empty()) all.emplace_back();  // As a list without values is written.
  }
  std::size_t number = 0;
  for (const ListenerConfig& listener : config.listeners) {
    if (!is_shared(listener, config)) continue;
    place = "listener." + std::to_string(++number) + ".";
    values[std::string(kListener)].push_back(with_files(listener, take));
  }
  if (error) return tl::unexpected(std::move(*error));
  files[kPushedSettings] = text_of(values);
  if (values_in(files, kPushedSettings) != values)
    return failure("a shared setting has a value that cannot stand in a configuration file");
  return files;
}

}  // namespace

Result<PushedFiles> pushed_files(const Config& config, const ReadFile& read) {
  return files_of(config, read, true);
}

Result<PushedFiles> followers_files(Config config, const ReadFile& read) {
  config.failover.vip_address.clear();  // A listener there belongs to this site.
  return files_of(config, read, false);
}

PushedFiles kept_of(const PushedFiles& pushed, const Config& own, const ReadFile& read) {
  const ReadFile read_both = [&](const std::string& path) -> Result<std::string> {
    const auto found = pushed.find(path);
    return found == pushed.end() ? read(path) : found->second;
  };
  PushedFiles kept;
  Values settings;
  Values replaced;
  const auto keep = [&](std::string_view, const std::string& path) {
    const auto found = pushed.find(path);
    if (found != pushed.end() && path.find('/') == std::string::npos) kept.insert(*found);
    return path;
  };
  for (auto& [key, pushed_values] : values_in(pushed, kPushedSettings)) {
    const ConfigOption& option = *find_option(key);
    const bool is_listener = key == kListener;
    if (!is_listener && !is_shared(option)) continue;
    const std::vector<std::string> values =
        is_listener ? merged_listeners(pushed_values, own, read_both) : pushed_values;
    const std::string before = checksum_of(option, values_of(own, option), read);
    if (checksum_of(option, values, read_both) == before) continue;
    for (const std::string& value : values) static_cast<void>(with_files(option, value, keep));
    settings[key] = values;
    replaced[key] = {before};
  }
  kept[kPushedSettings] = text_of(settings);
  kept[kPushedReplaced] = text_of(replaced);
  return kept;
}

PushedFiles still_in_force(PushedFiles kept, const Config& own, const ReadFile& read) {
  return without_replaced(std::move(kept), own, read, [](const ConfigOption&) { return true; });
}

PushedFiles still_kept(PushedFiles kept, const Config& own, const ReadFile& read) {
  return without_replaced(std::move(kept), own, read,
                          [](const ConfigOption& option) { return !names_file(option); });
}

SettingList settings_of(const PushedFiles& kept, const std::string& folder) {
  SettingList list;
  const auto found = kept.find(kPushedSettings);
  if (found == kept.end()) return list;
  list.settings = parse_config_text(found->second, folder + "/" + kPushedSettings).settings;
  // The daemon's user can write this file, and must not choose data.dir for root.
  std::erase_if(list.settings, [](const Setting& one) {
    return one.key != kListener && !is_shared(*find_option(one.key));
  });
  for (Setting& setting : list.settings)
    setting.value = with_files(*find_option(setting.key), setting.value,
                               [&](std::string_view, const std::string& path) {
                                 const bool is_pushed = path.find('/') == std::string::npos;
                                 return is_pushed ? folder + "/" + path : path;
                               });
  return list;
}

}  // namespace tandemq
