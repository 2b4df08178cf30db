// FeedSource: executes FeedRequests. It reads older log records and snapshots from the Store, and
// keeps a snapshot open from one piece to the next. Owned by LogSender or FollowerFeed; one thread,
// which need not be the writing one.
#pragma once

#include "replication/feed_output.hpp"
#include "replication/snapshot.hpp"
#include "storage/store/store.hpp"

#include <optional>

namespace tandemq {

class FeedSource {
 public:
  explicit FeedSource(const Store& store) : store_(store) {}
  // Reads the log records or the part of a snapshot that `request` asks for, and returns them, or
  // ReadFailed after an error. For DropSnapshot, closes the snapshot and returns nothing.
  std::optional<FeedResponse> read(const FeedRequest& request);

 private:
  FeedResponse::What read(const ReadLog& wanted) const;
  FeedResponse::What read(const OpenSnapshot& wanted);
  FeedResponse::What read(const ReadSnapshot& wanted);

  const Store& store_;
  std::optional<SnapshotSource> snapshot_;
};

}  // namespace tandemq
