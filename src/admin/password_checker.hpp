// PasswordChecker: hashes and verifies the passwords of accounts, one at a time, on a thread that
// exists only on demand. So a flood of logins takes at most one processor and the memory of one
// hash. Owned by ConsoleService. Each call blocks: any thread but the core's.
#pragma once

#include "base/os/worker_pool.hpp"
#include "base/result.hpp"

#include <atomic>
#include <optional>
#include <string>

namespace tandemq {

class PasswordChecker {
 public:
  // Concurrent calls of verify(). The console has one more worker for unauthenticated requests.
  static constexpr int kChecksMax = 3;

  PasswordChecker();

  // Returns whether the password has this hash, or nothing if too many checks wait or memory is
  // short. An empty hash stands for an unknown user.
  std::optional<bool> verify(const std::string& hash, const std::string& password);
  // Returns the hash of a new password, with a random salt. The error is for the operator.
  Result<std::string> hash(const std::string& password);

 private:
  std::atomic<int> checks_{0};
  WorkerPool worker_;
};

}  // namespace tandemq
