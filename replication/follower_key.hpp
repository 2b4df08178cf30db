// follower_key: the key of the link between two sites. It is derived one-way from the secret of the
// pair, so a follower cannot act as a node of the pair, or sign anything that the pair signs with
// its secret: heartbeats, console logins, login digests and TLS tickets. Reads files; any thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct Config;

// Returns the keys of follower.key_file or, without that file, the keys derived from
// replication.secret_file. There are two while the secret is changed; the new one is first.
Result<std::vector<std::string>> load_follower_keys(const Config& config);
// Returns the content of follower.key_file for the followers of a node with these settings.
Result<std::string> follower_key_text(const Config& config);

}  // namespace tandemq
