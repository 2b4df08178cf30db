#include "net/password_workers.hpp"

#include "access/argon2.hpp"
#include "base/thread_name.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <asio/post.hpp>
#include <sys/resource.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr int kNice = 10;  // A tenth of a processor that others want, all of one that is idle.
constexpr std::chrono::seconds kIdle{1};  // After this a thread needs no memory any more.

}  // namespace

PasswordWorkers::PasswordWorkers(std::function<void(PasswordChecked)> answer)
    : answer_(std::move(answer)), work_(io_.get_executor()) {
  const unsigned processors = std::max(1U, std::thread::hardware_concurrency());
  for (unsigned i = 0; i < processors; ++i)
    threads_.emplace_back([this] {
      name_thread("passwords");
      // Linux knows a priority of each thread. Without it hashes only delay others a little.
      static_cast<void>(::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice));
      while (!io_.stopped()) {
        if (io_.run_one_for(kIdle) > 0) continue;
        release_argon2_memory();
        io_.run_one();
      }
    });
}

PasswordWorkers::~PasswordWorkers() {
  io_.stop();
  for (std::thread& thread : threads_) thread.join();
}

void PasswordWorkers::check(LoginToCheck&& login) {
  asio::post(io_, [this, connection = login.first, password = std::move(login.second)] {
    answer_({connection, password->run()});
  });
}

}  // namespace tandemq
