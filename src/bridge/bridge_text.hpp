// bridge_text: edits and displays the text of a bridge file without revealing its secrets, which
// are the values of `password` and `tls.key`. Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "bridge/bridge_settings.hpp"
#include "config/key_value.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Replaces a secret in all output. In the input of a command, it keeps the stored value.
inline constexpr std::string_view kStoredSecret = "(stored)";

// Returns the value of a line, without its comment if the key allows one.
std::string_view bridge_value(const KeyValueLine& line);
// Returns whether a line has a secret, even a line that is commented out.
bool has_bridge_secret(std::string_view text);
// Returns the line, with kStoredSecret in place of its value if that is a secret.
std::string hide_bridge_secret(std::string_view line);

// Fails if the bridge repeats a key or a parameter, or has a password that it may be unable to
// send. parse_bridges() accepts these mistakes, so that bridges which are stored with them keep
// running.
Result<void> check_new_bridge(const BridgeSettings& bridge);

struct BridgesDiff {
  std::string summary;             // "added west; removed east"
  std::vector<std::string> lines;  // "[west]", followed by lines such as "+ topic = a out 1".
};
// Compares two bridge files, which need not be valid. The result has no secret.
BridgesDiff diff_bridges(std::string_view before, std::string_view after);

// Returns the file with `section` in place of the settings of bridge `name`, or at its end if there
// is no such bridge. An empty section removes the bridge. All comment lines stay.
std::string with_bridge(std::string_view file, std::string_view name, std::string_view section);

// Returns `text` with the secrets of `stored` in place of each kStoredSecret. Fails if the text is
// invalid, if no secret is stored, or if a stored password could reach another server. `path` and
// `cluster` are as for parse_bridges().
Result<std::string> with_stored_secrets(std::string_view text, const std::string& path,
                                        const std::string& cluster,
                                        const std::vector<BridgeSettings>& stored);

// Parses the settings of exactly one bridge from a caller who must not use the files of this node,
// and fills in the stored secrets. The text may name a file only if the stored bridge already uses
// that file for the same server.
Result<BridgeSettings> parse_bridge_draft(std::string_view text, const std::string& cluster,
                                          const std::vector<BridgeSettings>& stored);

}  // namespace tandemq
