// RoleHistory: keeps this node's recent role changes across restarts, in data.dir/role.events. Each
// change is one short write without a sync. A power loss may lose the last ones, but a takeover
// never waits for them. A damaged file is logged and rewritten with its valid lines. Errors here
// never stop the node.
// Owned by node; core thread. The writes run through `Run`, so a stalled disk blocks no caller.
#pragma once

#include "base/result.hpp"
#include "failover/role_event.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

namespace tandemq::failover {

// Counts since the start of the process: owned by main.
struct RoleCounts {
  std::uint64_t changes = 0;
  std::uint64_t leads = 0;  // Those by which the node has begun to lead.
  // A slow primary was silent for half of heartbeat.timeout_ms or longer, but not long enough for a
  // failover.
  std::uint64_t near_misses = 0;
  bool lacked_address = false;  // The virtual one, when the node led last.

  void add(const RoleEvent& event);
};

class RoleHistory {
 public:
  static constexpr std::size_t kKept = 1'000;

  // Runs jobs in order, on any one thread, and completes them before the history is destroyed.
  using Run = std::function<void(std::function<void()>)>;

  // `complain` gets sentences for the log, also on the thread of `run`. Before the first add()
  // nothing is written.
  RoleHistory(const std::string& directory, std::function<void(const std::string&)> warn, Run run);

  void add(RoleEvent event);
  // The other node was noticed last at `at`, and this one takes over; zero: it never was.
  void unserved_since(Instant at) { silent_since_ = at; }
  // Clients are served since `at`. Notes with the takeover how long they were not; once.
  void served(Instant at);
  // The newest last.
  [[nodiscard]] const std::deque<RoleEvent>& events() const { return events_; }

 private:
  void read();
  void write(const std::string& line);
  // On the thread of `run`.
  void append(const std::string& line);
  void rewrite(const std::string& text);
  void give_up(const Error& error);

  const std::string path_;
  const std::function<void(const std::string&)> warn_;
  const Run run_;
  std::deque<RoleEvent> events_;
  Instant silent_since_;           // Zero: no gap is being measured.
  std::size_t lines_ = 0;          // Of the file.
  std::atomic<bool> sound_{true};  // The file can be appended to.
  bool warned_ = false;            // The thread of `run`.
};

}  // namespace tandemq::failover
