// Finds out whether the process runs on a host, in a container or in Kubernetes. Called by main().
#pragma once

#include "base/platform.hpp"

#include <string>

namespace tandemq {

// Returns the platform, from the variables and marker files of container runtimes. A container that
// systemd has booted counts as a host, and so does any process whose variable `container` is set
// but empty. The marker files are looked up below `root`.
Platform detect_platform(const std::string& root = "");

}  // namespace tandemq
