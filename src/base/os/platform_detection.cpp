#include "base/os/platform_detection.hpp"

#include <cstdlib>
#include <initializer_list>

#include <unistd.h>

namespace tandemq {

Platform detect_platform(const std::string& root) {
  const auto exists = [&](const char* path) { return ::access((root + path).c_str(), F_OK) == 0; };
  const char* const runtime = std::getenv("container");
  const char* const api = std::getenv("KUBERNETES_SERVICE_HOST");
  for (const Platform named : {Platform::host, Platform::container, Platform::kubernetes})
    if (runtime != nullptr && platform_name(named) == runtime) return named;
  if (exists("/run/systemd/system")) return Platform::host;
  if (api != nullptr && *api != '\0') return Platform::kubernetes;
  const bool is_marked = (runtime != nullptr && *runtime != '\0') || exists("/.dockerenv") ||
                         exists("/run/.containerenv");
  return is_marked ? Platform::container : Platform::host;
}

}  // namespace tandemq
