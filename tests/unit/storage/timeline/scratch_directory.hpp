// ScratchDirectory: a temporary directory, by default in memory. A timeline with a small limit
// syncs its file after almost every commit, so its tests would mostly wait for a disk.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

namespace tandemq::tests {

class ScratchDirectory {
 public:
  explicit ScratchDirectory(bool is_on_disk = false)
      : path_(is_on_disk ? std::filesystem::temp_directory_path().string() : "/dev/shm") {
    path_ += "/tandemq_timeline_XXXXXX";
    REQUIRE(mkdtemp(path_.data()) != nullptr);
  }
  ~ScratchDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace tandemq::tests
