#include "admin/http/merged_rows.hpp"

#include "admin/http/http_connection.hpp"

#include <condition_variable>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace tandemq {
namespace {

class RowMerger {
 public:
  ~RowMerger() {
    {
      const std::lock_guard lock(mutex_);
      is_closed_ = true;
    }
    changed_.notify_all();
    for (std::thread& thread : threads_) thread.join();
  }

  void start(OpenRows open_rows) {
    threads_.emplace_back(&RowMerger::run, this, threads_.size(), std::move(open_rows));
  }

  bool take(std::vector<Json>& rows) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, kRowsWait, [this] { return !waiting_.empty(); });
    for (auto& [index, row] : std::exchange(waiting_, {})) {
      ended_ += row.count("ended");
      rows.push_back(std::move(row));
    }
    if (!rows.empty()) changed_.notify_all();
    return ended_ < threads_.size();
  }

 private:
  void run(std::size_t index, const OpenRows& open_rows) try {
    const Result<RowSource> source = open_rows();
    if (!source) return fail(index, source.error().text);
    put(index, {}, true);
    for (bool more = true; more && is_open();) {
      std::vector<Json> rows;
      more = (*source)(rows);
      if (!rows.empty() || !more) put(index, std::move(rows), more);
    }
  } catch (const std::exception& exception) {
    log_request_exception("/v1/streams", exception);
    fail(index, kRequestFailed);
  }

  void fail(std::size_t index, const std::string& message) {
    put(index, std::vector<Json>(1, Json{{"error", message}}), false);
  }

  void put(std::size_t index, std::vector<Json> rows, bool more) {
    Json row = json_object(3);
    row["stream"] = index;
    row["rows"] = std::move(rows);
    if (!more) row["ended"] = true;
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return is_closed_ || !waiting_.contains(index); });
    waiting_[index] = std::move(row);
    changed_.notify_all();
  }

  bool is_open() {
    const std::lock_guard lock(mutex_);
    return !is_closed_;
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::size_t, Json> waiting_;  // At most one row for each stream.
  std::size_t ended_ = 0;                // The streams whose last row has been taken.
  bool is_closed_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace

RowSource merge_rows(std::vector<OpenRows> streams) {
  const auto merger = std::make_shared<RowMerger>();
  for (OpenRows& stream : streams) merger->start(std::move(stream));
  return [merger](std::vector<Json>& rows) { return merger->take(rows); };
}

}  // namespace tandemq
