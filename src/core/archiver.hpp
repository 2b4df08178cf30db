// Archiver: a thread that keeps the archive of the log up to date. It follows the log at a distance
// of about a second, so that it costs a commit nothing.
// Owned by node; stop() is for its thread, archived() and error() for any.
#pragma once

#include "os/worker_thread.hpp"
#include "recovery/archive.hpp"

#include <asio/steady_timer.hpp>

namespace tandemq {

class Archiver {
 public:
  // See Archive. The callbacks run on the archiver's thread.
  Archiver(std::string directory, const Store& store, const Position& end,
           Archive::Callbacks callbacks);
  ~Archiver();  // As stop().

  // Archives the remaining records, unless that takes long, and ends the thread.
  void stop();
  // The log must keep all records after this one.
  [[nodiscard]] Lsn archived() const { return archive_.synced_lsn(); }
  [[nodiscard]] std::string error() const { return archive_.error(); }

 private:
  void advance();

  Archive archive_;
  WorkerThread worker_;
  asio::steady_timer timer_{worker_.io()};
};

}  // namespace tandemq
