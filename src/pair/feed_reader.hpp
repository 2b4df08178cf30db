// FeedReader: runs a FeedSource on a worker thread, so that the core thread does not wait for the
// disk. The thread exists only while a standby catches up.
// Owned by LogSender. read() is for the core thread, and `on_response` runs on the worker.
#pragma once

#include "os/worker_pool.hpp"
#include "replication/feed_source.hpp"

#include <functional>

namespace tandemq {

class FeedReader {
 public:
  FeedReader(const Store& store, std::function<void(FeedResponse)> on_response);

  // Reads the log records or snapshot rows of `request` on the worker thread, and passes them to
  // `on_response`. If no thread can be started, does both on the calling thread.
  void read(FeedRequest request);

 private:
  FeedSource source_;
  std::function<void(FeedResponse)> on_response_;
  WorkerPool worker_;  // Declared last, because its thread uses the members above.
};

}  // namespace tandemq
