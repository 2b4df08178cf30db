// Archiver: a thread that copies the write-ahead log to the archive. It runs about a second behind,
// so it never slows a commit. Owned by Node. The core thread calls stop(); any thread may call
// archived() and error().
#pragma once

#include "base/os/worker_thread.hpp"
#include "storage/recovery/archive.hpp"

#include <asio/steady_timer.hpp>

namespace tandemq {

class Archiver {
 public:
  // See Archive. The callbacks run on the archiver's thread.
  Archiver(std::string directory, const Store& store, const Position& end,
           Archive::Callbacks callbacks);
  ~Archiver();  // Calls stop().

  // Archives the remaining records, unless that takes long, and ends the thread.
  void stop();
  // Returns the last record that is synced to the archive. The log must keep all later ones.
  [[nodiscard]] Lsn archived() const { return archive_.synced_lsn(); }
  // Returns why archiving fails, or an empty string.
  [[nodiscard]] std::string error() const { return archive_.error(); }

 private:
  void advance();

  Archive archive_;
  WorkerThread worker_;
  asio::steady_timer timer_{worker_.io()};
};

}  // namespace tandemq
