// PlatformScope makes a test run as if on another platform, until the end of the scope.
#pragma once

#include "base/platform.hpp"

namespace tandemq::tests {

class PlatformScope {
 public:
  explicit PlatformScope(Platform wanted) { set_platform(wanted); }
  ~PlatformScope() { set_platform(before_); }
  PlatformScope(const PlatformScope&) = delete;
  PlatformScope& operator=(const PlatformScope&) = delete;

 private:
  const Platform before_ = platform();
};

}  // namespace tandemq::tests
