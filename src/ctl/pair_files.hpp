// pair_files: the files that each machine gets that becomes part of a pair, and their form on a
// PairWire. Reads the files of this machine. Called by main, its thread.
#pragma once

#include "admin/json.hpp"
#include "base/result.hpp"
#include "ctl/config_files.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct Config;

// Secrets, certificate, users, rules and what else the settings name. Those that exist are taken as
// they are. A new certificate is for `names`.
Result<std::vector<ConfigFile>> common_files(const Config& config,
                                             const std::vector<std::string>& names);
// Returns those files for a follower: the follower key replaces the secret, and the token is new.
Result<std::vector<ConfigFile>> follower_files(const Config& config,
                                               const std::vector<std::string>& names);

Json to_json(const std::vector<ConfigFile>& files);
// Refuses a path outside /etc/tandemq.
Result<std::vector<ConfigFile>> files_of(const Json& message);

}  // namespace tandemq
