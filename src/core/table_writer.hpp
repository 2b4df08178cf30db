// TableWriter: the thread that writes the store's tables, so that no commit waits for them. Owned
// by Committer. Only the owner's thread calls stop(); any thread may call the rest.
#pragma once

#include "core/disk_operation.hpp"
#include "os/worker_thread.hpp"
#include "session/tables.hpp"
#include "store/store.hpp"

#include <functional>

namespace tandemq {

class TableWriter {
 public:
  // `written` is called on the writer's thread after each write().
  TableWriter(Store& store, DiskOperation& operation, std::function<void()> written);
  ~TableWriter() { stop(); }

  void write(TableChanges&& changes);
  void reclaim();                    // Asks the store to free disk space.
  void stop() { worker_.finish(); }  // Writes the queued changes, and ends the thread.

 private:
  Store& store_;
  DiskOperation& operation_;
  const std::function<void()> written_;
  WorkerThread worker_;
};

}  // namespace tandemq
