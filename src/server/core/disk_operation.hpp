// DiskOperation: shows whether a thread is inside an operation on the disk, and whether it is still
// the same one. DiskGuard polls it. Marking an operation reads no clock.
// One thread at a time runs operations; any thread may read.
#pragma once

#include <atomic>
#include <cstdint>

namespace tandemq {

class DiskOperation {
 public:
  // Marks one operation for as long as the object exists.
  class Scope {
   public:
    explicit Scope(DiskOperation& operation) : operation_(operation) { ++operation_.edges_; }
    ~Scope() { ++operation_.edges_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    DiskOperation& operation_;
  };

  // Returns a number that identifies the running operation, or 0 if none is running.
  [[nodiscard]] std::uint64_t running() const {
    const std::uint64_t edges = edges_.load();
    return edges % 2 == 1 ? edges : 0;
  }

 private:
  // Counts starts and ends, so it is odd during an operation.
  std::atomic<std::uint64_t> edges_{0};
};

}  // namespace tandemq
