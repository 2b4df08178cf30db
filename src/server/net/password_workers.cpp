#include "server/net/password_workers.hpp"

#include "access/argon2.hpp"
#include "base/os/process_limits.hpp"
#include "base/os/thread_name.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <sys/resource.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr int kNice = 10;  // This gets a tenth of a contended processor, and all of an idle one.

void prepare_password_worker() {
  name_thread("passwords");
  // Linux has a priority for each thread. If this fails, hashes only delay others a little.
  static_cast<void>(::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice));
}

std::size_t hash_threads(std::uint64_t memory_bytes) {
  const std::uint64_t fit = memory_bytes / 1'024 / Argon2Cost().memory_kib;
  return std::clamp<std::uint64_t>(fit, 1, processors_available());
}

}  // namespace

PasswordWorkers::PasswordWorkers(std::uint64_t memory_bytes,
                                 std::function<void(PasswordChecked)> on_result)
    : on_result_(std::move(on_result)),
      pool_(hash_threads(memory_bytes), prepare_password_worker) {}

void PasswordWorkers::check(LoginToCheck&& login) {
  const auto job = [this, shared = std::make_shared<LoginToCheck>(std::move(login))] {
    on_result_({shared->first, shared->second->run()});
  };
  if (!pool_.run(job)) job();  // No thread could be started, and the login needs its result.
}

}  // namespace tandemq
