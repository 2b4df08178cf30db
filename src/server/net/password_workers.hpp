// PasswordWorkers are the threads that hash passwords and verify tokens, at a low priority. They
// start on demand, up to one for each processor. The core decides which login is next (see
// broker/clients/logins.hpp). Owned by MqttServer; core thread.
#pragma once

#include "base/os/worker_pool.hpp"
#include "broker/effects.hpp"
#include "broker/event.hpp"

#include <cstddef>
#include <functional>

namespace tandemq {

class PasswordWorkers {
 public:
  // Uses as many threads as hashes of the default cost fit into `memory_bytes`, at least one and at
  // most one for each processor. `on_result` may be called on any thread.
  PasswordWorkers(std::uint64_t memory_bytes, std::function<void(PasswordChecked)> on_result);

  void check(LoginToCheck&& login);
  [[nodiscard]] std::size_t threads() const { return pool_.threads_max(); }

 private:
  std::function<void(PasswordChecked)> on_result_;
  WorkerPool pool_;  // Its destructor finishes the running checks and drops the others.
};

}  // namespace tandemq
