// FeedSource: reads for a Feed what it asks for: older records of the log, and snapshots, whose
// snapshot it holds from one piece to the next. Pure over the Store; one thread, which need not be
// the one that writes.
#pragma once

#include "replication/feed_output.hpp"
#include "replication/snapshot.hpp"
#include "store/store.hpp"

#include <optional>

namespace tandemq {

class FeedSource {
 public:
  explicit FeedSource(const Store& store) : store_(store) {}
  // Nothing: there is no answer to this.
  std::optional<FeedResponse> read(const FeedRequest& request);

 private:
  FeedResponse::What read(const ReadLog& wanted) const;
  FeedResponse::What read(const OpenSnapshot& wanted);
  FeedResponse::What read(const ReadSnapshot& wanted);

  const Store& store_;
  std::optional<SnapshotSource> snapshot_;
};

}  // namespace tandemq
