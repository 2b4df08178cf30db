// TableWriter: the thread that writes the tables of the store, so that no commit waits for them.
// Owned by the Committer; stop() is for its owner's thread, the rest for any.
#pragma once

#include "core/disk_operation.hpp"
#include "os/worker_thread.hpp"
#include "session/tables.hpp"
#include "store/store.hpp"

#include <functional>

namespace tandemq {

class TableWriter {
 public:
  // `written` is called in the thread of the tables after each round.
  TableWriter(Store& store, DiskOperation& operation, std::function<void()> written);
  ~TableWriter() { stop(); }

  void write(TableChanges&& changes);
  void reclaim();                    // The disk is nearly full: see Store.
  void stop() { worker_.finish(); }  // Writes the queued changes, and ends the thread.

 private:
  Store& store_;
  DiskOperation& operation_;
  const std::function<void()> written_;
  WorkerThread worker_;
};

}  // namespace tandemq
