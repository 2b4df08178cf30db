// access_loader: the files with users and their rights, read and made into an Access. At start, and
// again on reload. Any thread.
#pragma once

#include "access/access.hpp"
#include "base/result.hpp"
#include "config/file_contents.hpp"

#include <memory>

namespace tandemq {

struct Config;

// The error names the file and what is wrong with it.
Result<std::shared_ptr<const Access>> load_access(const Config& config,
                                                  const FileContents& contents = {});

}  // namespace tandemq
