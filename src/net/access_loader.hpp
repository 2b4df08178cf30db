// access_loader: reads the password, ACL and token key files, and builds an Access from them. It
// runs at startup and on each reload. Any thread.
#pragma once

#include "access/access.hpp"
#include "base/result.hpp"
#include "config/file_contents.hpp"

#include <memory>

namespace tandemq {

struct Config;

// Builds an Access from the password, ACL and token key files of the node and of each listener. The
// error names the file and its fault.
Result<std::shared_ptr<const Access>> load_access(const Config& config,
                                                  const FileContents& contents = {});

}  // namespace tandemq
