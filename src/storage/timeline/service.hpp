// Service: stores the timeline on a thread of its own, and exchanges it with the other node. Only
// query() and the destructor wait for that thread, and both give up if the disk is stalled.
//
// The exchange is the same in both directions. A node sends the Version of its database on a new
// link and after each change. The other node answers each Version with one batch, as soon as it has
// entries that the Version lacks. The primary also sends the samples that it has not stored yet.
// Owned by serve(), so it outlives a Node; any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "storage/timeline/entry.hpp"
#include "storage/timeline/retention.hpp"

#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace tandemq::timeline {

class Recorder;
struct Sample;

class Service {
 public:
  // Creates nothing in `directory` before the first entry, query or link.
  Service(std::string directory, std::string node, Limits limits = {});
  ~Service();  // Stores the remaining entries, but waits for three seconds at most.

  void set_limits(Limits limits);  // They apply from the next write.

  // Queues an entry whose times are wall time, and fills in Entry::node. The events of clients are
  // stored and shared within a second, and the other kinds at once.
  void add(Entry entry);
  // Takes and adds the recorder's entries. `wall_ahead` is the wall time minus the log time.
  void add_all(Recorder& recorder, Milliseconds wall_ahead);
  // Shares a sample at once, and stores it within 30 seconds.
  void add_sample(const Sample& sample);

  // Returns the matching entries, including all that were added before the call. If the file cannot
  // be read, returns those that wait for it, and Page::complete_since says so. Fails if the period
  // ends before that time. Blocks, so the core thread must not call it.
  [[nodiscard]] Result<Page> query(const Query& query) const;
  // Returns why entries are not being stored or were recently lost, in sentences, or "".
  [[nodiscard]] std::string problem() const;

  // Begins the exchange on a new link.
  void begin_link();
  // Sets or clears the function that announces a report. It is called on any thread, with a lock
  // held, so it must neither block nor call this object.
  void set_listener(std::function<void()> listener);
  // Returns the next bytes for the peer's on_report(), or "" if there are none.
  std::string take_report();
  void on_report(ByteView report);  // Ignores a malformed report.

 private:
  struct Shared;
  class Worker;

  std::shared_ptr<Shared> shared_;  // A thread that hangs on the disk keeps this alive.
  std::thread thread_;
};

}  // namespace tandemq::timeline
