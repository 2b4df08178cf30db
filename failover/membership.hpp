// Membership: whether a data.dir belongs to a node of a pair or to a follower. A single broker must
// not open such data, because it would begin a term that later deposes the real primary. The answer
// is in data.dir/membership, so that the preview can still read node.state. The functions block
// on the disk, and act as the owner of data.dir; any thread.
#pragma once

#include "base/result.hpp"

#include <string>

namespace tandemq {

struct Config;

// Returns whether the data are a member's. Without the file, node.state and role.events decide.
bool is_member(const std::string& data_dir);
// Fails, with advice for the operator, if `config` would open a member's data as a single broker.
Result<void> check_membership(const Config& config);
// Durably records that the data are a member's or a single broker's, as `config` says. Call it
// after check_membership(), or when the operator has asked for the change.
Result<void> record_membership(const Config& config);

}  // namespace tandemq
