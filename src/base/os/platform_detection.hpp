// Finds out whether the process runs on a host, in a container or in Kubernetes. Called by main().
#pragma once

#include "base/platform.hpp"

#include <string>

namespace tandemq {

// Returns the platform, from the variables and marker files of container runtimes. A container that
// systemd has booted counts as a host. If the variable `container` holds a platform_name(), that
// overrides the detection. The marker files are looked up below `root`.
Platform detect_platform(const std::string& root = "");

}  // namespace tandemq
