// Runs `store info` and `store verify` on the files of a stopped broker. If root runs them, the
// process becomes the owner of the store. It blocks the main thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "cli/output.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct StoreReport {
  Json record;
  std::vector<std::string> findings;  // A message for each damaged part.
};

// Returns the sizes of the store in `data_dir`. With `verifies`, it checks the whole store instead
// and returns the damage that it finds. Only that check calls `progress`.
Result<StoreReport> inspect_store(const std::string& data_dir, bool verifies,
                                  const OnProgress& progress);

}  // namespace tandemq
