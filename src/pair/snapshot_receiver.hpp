// SnapshotReceiver: a thread that puts the snapshot of a full sync into a new store beside the old
// one, data.dir/store.snapshot, and proves that a State comes out of it. It touches nothing else:
// putting it in the place of the old one is for the next start (core/data). Owned by
// pair/log_receiver; the methods are for the core thread, the callbacks run on its thread.
#pragma once

#include "config/buffer_sizes.hpp"
#include "os/worker_thread.hpp"
#include "replication/snapshot.hpp"
#include "store/rocks_store.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace tandemq {

class SnapshotReceiver {
 public:
  struct Callbacks {
    std::function<void(const SnapshotProgress&)> written;
    std::function<void(const Position&)> installed;  // It is whole, verified and on the disk.
    std::function<void(const std::string& error)> failed;
  };

  SnapshotReceiver(std::string directory, const BufferSizes& buffers, Callbacks callbacks);

  // One that goes on with what is there says so; any other begins with an empty directory.
  void begin(const SnapshotBegin& begin);
  void write(SnapshotRows rows);
  // `keep`, if there is one, has to succeed before the snapshot is called installed.
  void finish(const SnapshotEnd& end, std::function<Result<void>()> save_old);

 private:
  void open(const SnapshotBegin& begin);
  Result<void> verify(const Position& at);
  void fail(const std::string& error);

  const std::string directory_;
  const BufferSizes buffers_;
  Callbacks callbacks_;

  // The thread's.
  std::unique_ptr<RocksStore> store_;
  std::optional<SnapshotTarget> target_;
  Position at_;
  bool complete_ = false;  // What is in the directory stays as it is.

  WorkerThread worker_;
};

}  // namespace tandemq
