// PasswordWorkers: threads that hash passwords and verify tokens, one for each processor, at
// a low priority. Which login is next is decided in the core, see broker/logins.hpp. Owned by
// node; core thread.
#pragma once

#include "broker/effects.hpp"
#include "broker/event.hpp"

#include <cstddef>
#include <functional>
#include <thread>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

namespace tandemq {

class PasswordWorkers {
 public:
  // `answer` is called by any thread.
  explicit PasswordWorkers(std::function<void(PasswordChecked)> answer);
  ~PasswordWorkers();  // Finishes the checks that run and drops the others.
  PasswordWorkers(const PasswordWorkers&) = delete;
  PasswordWorkers& operator=(const PasswordWorkers&) = delete;

  void check(LoginToCheck&& login);
  [[nodiscard]] std::size_t threads() const { return threads_.size(); }

 private:
  std::function<void(PasswordChecked)> answer_;
  asio::io_context io_;
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::vector<std::thread> threads_;
};

}  // namespace tandemq
