// pushed_settings: what `tandemqctl pair push` copies from one node of a pair to the other, as
// files by their names. "settings" holds lines as a configuration file does; the other files are
// those that these lines name. The receiving node keeps what differs from its own settings, and a
// checksum of each own value that is replaced. The last change wins: when that own value changes
// later, the pushed one is no longer in force. Pure.
#pragma once

#include "base/result.hpp"
#include "config/settings.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace tandemq {

struct Config;

inline constexpr const char* kPushedSettings = "settings";
inline constexpr const char* kPushedReplaced = "replaced";  // Key and checksum of the own value.

using PushedFiles = std::map<std::string, std::string>;
using ReadFile = std::function<Result<std::string>(const std::string& path)>;

// The settings that both nodes should have alike. The error names what cannot be copied.
Result<PushedFiles> pushed_files(const Config& config, const ReadFile& read);
// Those of them that a follower at another site has, too.
Result<PushedFiles> followers_files(Config config, const ReadFile& read);

// What a node with the settings `own` keeps of `pushed`.
PushedFiles kept_of(const PushedFiles& pushed, const Config& own, const ReadFile& read);

// Without the settings whose own value has changed since.
PushedFiles still_in_force(PushedFiles kept, const Config& own, const ReadFile& read);
// The same, but with all that name a file. They are in force again when the own file is the one
// that they replaced: it lacks what has changed since, such as the deletion of a user.
PushedFiles still_kept(PushedFiles kept, const Config& own, const ReadFile& read);

// For make_config(). `folder` holds the files.
SettingList settings_of(const PushedFiles& kept, const std::string& folder);

}  // namespace tandemq
