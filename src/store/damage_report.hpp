// DamageReport: whether stored data of a running node have turned out to be unreadable, and which.
// Readers of the store report here; the node then refills itself from its peer, or tells the
// operator. A failure that says nothing about the disk, such as too many open files, is no damage.
// Owned by the Store; any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <utility>

namespace tandemq {

class DamageReport {
 public:
  // `sentence` names the file or the record, and the error. The first one is kept.
  void report(std::string sentence) {
    const std::scoped_lock lock(mutex_);
    if (!found_.exchange(true)) sentence_ = std::move(sentence);
  }

  [[nodiscard]] bool found() const { return found_.load(); }
  [[nodiscard]] std::string sentence() const {  // Empty: none was found.
    const std::scoped_lock lock(mutex_);
    return sentence_;
  }

 private:
  std::atomic<bool> found_{false};
  mutable std::mutex mutex_;
  std::string sentence_;
};

}  // namespace tandemq
