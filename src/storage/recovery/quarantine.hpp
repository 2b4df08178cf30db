// Quarantine: saves the damaged data that recovery has set aside. The file has a line of JSON for
// each item, with its location, its error, and its bytes in base64. Blocks the calling thread.
#pragma once

#include "base/result.hpp"
#include "storage/recovery/recover.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Writes one line of JSON for each damaged item to `path`, which must not exist, and syncs it.
Result<void> write_quarantine(const std::string& path, const std::vector<Damage>& damage);

}  // namespace tandemq
