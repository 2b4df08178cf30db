// The files that each machine of a pair needs, and the message that carries them over a PairWire.
// Reads the files of this machine, in the main thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "cli/config_files.hpp"
#include "cli/setup/machine_facts.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct Config;

// Returns the files that both nodes share: secrets, CA, certificate, users, rules and any others
// that the settings name. Existing files are used as they are, and missing ones are generated. A
// new certificate is issued for `names`.
Result<std::vector<ConfigFile>> common_files(const Config& config,
                                             const std::vector<std::string>& names);
// Returns the files that a follower needs: those of common_files(), but with the follower key
// instead of the pair's secret, a new metrics token, and no private key of the CA.
Result<std::vector<ConfigFile>> follower_files(const Config& config,
                                               const std::vector<std::string>& names);

// Returns the message for the joining machine: its `settings`, those of `files` that they need, and
// the VRRP `router_id` (0 for the default). Fails if that machine would reject a setting.
Result<Json> make_offer(const std::string& settings, const std::vector<ConfigFile>& files,
                        std::uint32_t router_id = 0);
// Parses a message from make_offer(), and returns the files that the joining machine `own` must
// write. 50-pair.conf and keepalived.conf are generated here, from checked values. Fails if the
// message has a setting or a file that parse_offered_settings() does not allow, or a vip.command
// that is not among `commands`.
Result<std::vector<ConfigFile>> parse_offer(const Json& message, const MachineFacts& own,
                                            const std::vector<std::string>& commands = {});
// Fails if one of `files` would replace a different file that belongs neither to a pair nor to the
// shared settings in `own`, such as a script of the administrator.
Result<void> check_replaceable(const std::vector<ConfigFile>& files, const Config& own);

}  // namespace tandemq
