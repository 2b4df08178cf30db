// DamageReport: records that a running node has found stored data to be unreadable. Readers of the
// store report here, and the node then resyncs from its peer or alerts the operator. A failure that
// says nothing about the disk, such as too many open files, is not damage.
// Owned by the Store; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <utility>

namespace tandemq {

class DamageReport {
 public:
  // Reports damage. `message` names the file or record, and the error. Only the first is kept.
  void report(std::string message) {
    const std::scoped_lock lock(mutex_);
    ++count_;
    if (found_) return;
    message_ = std::move(message);
    if (listener_) listener_(message_);
    found_ = true;
  }
  // Reports wrong content in a file whose checksums match. A scrub cannot detect such damage, so
  // clear() has no effect from now on.
  void report_permanent(std::string message) {
    permanent_ = true;
    report(std::move(message));
  }
  // Calls `listener` at once if damage has been found, and from now on just before found() becomes
  // true. It runs on the reporting thread, and must not call this object.
  void set_listener(std::function<void(const std::string&)> listener) {
    const std::scoped_lock lock(mutex_);
    listener_ = std::move(listener);
    if (found_) listener_(message_);
  }
  // Withdraws the report after a clean scrub, unless it is permanent or count() has risen above
  // `count_before`, its value when the scrub began. Returns whether a report was withdrawn.
  bool clear(std::uint64_t count_before) {
    const std::scoped_lock lock(mutex_);
    if (permanent_ || count_ != count_before) return false;
    message_.clear();
    return found_.exchange(false);
  }

  [[nodiscard]] std::uint64_t count() const { return count_.load(); }  // Counts every report.
  [[nodiscard]] bool found() const { return found_.load(); }
  [[nodiscard]] std::string message() const {  // Empty unless found().
    const std::scoped_lock lock(mutex_);
    return message_;
  }

 private:
  std::atomic<bool> found_{false};
  std::atomic<bool> permanent_{false};
  std::atomic<std::uint64_t> count_{0};
  mutable std::mutex mutex_;
  std::string message_;
  std::function<void(const std::string&)> listener_;
};

}  // namespace tandemq
