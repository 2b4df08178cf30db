// SnapshotReceiver: writes the snapshot of a full sync into a new store beside the old one,
// data.dir/store.image, and verifies that a State can be recovered from it. It leaves the old store
// alone; the next start replaces that (server/core/data).
// Owned by LogReceiver. The methods are for the core thread; the callbacks run on its own thread.
#pragma once

#include "base/os/worker_thread.hpp"
#include "config/buffer_sizes.hpp"
#include "replication/snapshot.hpp"
#include "storage/store/rocks_store.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace tandemq {

class SnapshotReceiver {
 public:
  struct Callbacks {
    std::function<void(const SnapshotProgress&)> written;
    // Called when the snapshot is complete, verified and on disk.
    std::function<void(const Position&)> installed;
    std::function<void(const std::string& error)> failed;
  };

  SnapshotReceiver(std::string directory, const BufferSizes& buffers, Callbacks callbacks);

  // Continues the partial snapshot if `begin` resumes it, and otherwise empties the directory. Does
  // nothing once a snapshot is complete.
  void begin(const SnapshotBegin& begin);
  void write(SnapshotRows rows);
  // Completes and verifies the snapshot, and then calls `save_old`, unless it is null, to save the
  // data that it will replace. Calls Callbacks::installed if all of that succeeds, and
  // Callbacks::failed otherwise.
  void finish(const SnapshotEnd& end, std::function<Result<void>()> save_old);

 private:
  void open(const SnapshotBegin& begin);
  Result<void> verify(const Position& at);
  void fail(const std::string& error);

  const std::string directory_;
  const BufferSizes buffers_;
  Callbacks callbacks_;

  // The members below are used only by its own thread.
  std::unique_ptr<RocksStore> store_;
  std::optional<SnapshotTarget> target_;
  Position at_;
  bool complete_ = false;  // Whether the directory holds a complete snapshot, which must be kept.

  WorkerThread worker_;
};

}  // namespace tandemq
