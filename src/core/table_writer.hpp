// TableWriter: the thread that writes the tables of the store, so that no commit waits for them.
// Owned by the Committer; stop() is for its owner's thread, the rest for any.
#pragma once

#include "base/mailbox.hpp"
#include "core/disk_operation.hpp"
#include "os/semaphore.hpp"
#include "session/tables.hpp"
#include "store/store.hpp"

#include <functional>
#include <thread>
#include <variant>

namespace tandemq {

class TableWriter {
 public:
  // `written` is called in the thread of the tables after each round.
  TableWriter(Store& store, DiskOperation& operation, std::function<void()> written);
  ~TableWriter();  // As stop().
  TableWriter(const TableWriter&) = delete;
  TableWriter& operator=(const TableWriter&) = delete;

  void write(TableChanges&& changes);
  void reclaim();  // The disk is nearly full: see Store.
  void stop();     // Writes what has come, and ends the thread.

 private:
  struct Reclaim {};
  struct Stop {};
  using Work = std::variant<TableChanges, Reclaim, Stop>;

  void run();

  Store& store_;
  DiskOperation& operation_;
  const std::function<void()> written_;
  Semaphore wake_;
  Mailbox<Work> work_;
  std::thread thread_;
};

}  // namespace tandemq
