#include "base/os/platform_detection.hpp"

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace tandemq {
namespace {

// Unsets a variable, and restores it at the end of the scope.
class UnsetVariable {
 public:
  explicit UnsetVariable(const char* name) : name_(name) {
    if (const char* const value = std::getenv(name)) before_ = value;
    ::unsetenv(name);
  }
  ~UnsetVariable() { before_ ? ::setenv(name_, before_->c_str(), 1) : ::unsetenv(name_); }
  UnsetVariable(const UnsetVariable&) = delete;
  UnsetVariable& operator=(const UnsetVariable&) = delete;

  void set(const char* value) const { ::setenv(name_, value, 1); }

 private:
  const char* const name_;
  std::optional<std::string> before_;
};

}  // namespace

TEST_CASE("a container is known by its markers, unless systemd has booted it") {
  namespace fs = std::filesystem;
  const UnsetVariable runtime("container");
  const UnsetVariable api("KUBERNETES_SERVICE_HOST");
  const std::string root =
      (fs::temp_directory_path() / ("tandemq-platform-" + std::to_string(::getpid()))).string();
  CHECK(detect_platform(root) == Platform::host);
  for (const char* marker : {"/.dockerenv", "/run/.containerenv"}) {
    fs::create_directories(root + marker);
    CHECK(detect_platform(root) == Platform::container);
    fs::remove_all(root);
  }
  runtime.set("podman");
  CHECK(detect_platform(root) == Platform::container);
  api.set("10.96.0.1");
  CHECK(detect_platform(root) == Platform::kubernetes);
  fs::create_directories(root + "/run/systemd/system");
  CHECK(detect_platform(root) == Platform::host);
  runtime.set("container");
  CHECK(detect_platform(root) == Platform::container);
  fs::remove_all(root);
  runtime.set("host");
  CHECK(detect_platform(root) == Platform::host);
}

}  // namespace tandemq
