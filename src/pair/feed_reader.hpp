// FeedReader: runs a FeedSource on a thread, so that the core never waits for the disk. The thread
// exists only while a standby catches up.
// Owned by LogSender; read() is for the core thread, `answer` is called by the reader's.
#pragma once

#include "os/worker_pool.hpp"
#include "replication/feed_source.hpp"

#include <functional>

namespace tandemq {

class FeedReader {
 public:
  FeedReader(const Store& store, std::function<void(FeedResponse)> on_response);

  void read(FeedRequest request);

 private:
  FeedSource source_;
  std::function<void(FeedResponse)> on_response_;
  WorkerPool worker_;  // Declared last, because its thread uses the members above.
};

}  // namespace tandemq
