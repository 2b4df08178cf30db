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

// Counters since the start of the process. Owned by main.
struct RoleCounts {
  std::uint64_t runs = 0;  // The number of times that the node has started, or restarted itself.
  std::uint64_t changes = 0;
  std::uint64_t leads = 0;  // The number of times that this node has begun to lead.
  // The number of times that the primary was silent for at least half of heartbeat.timeout_ms, but
  // not long enough for a failover.
  std::uint64_t near_misses = 0;
  bool lacked_address = false;  // This node did not get the virtual IP when it last led.

  void add(const RoleEvent& event);
};

class RoleHistory {
 public:
  static constexpr std::size_t kKept = 1'000;

  // Runs jobs in order, on any one thread, and completes them before the history is destroyed.
  using Run = std::function<void(std::function<void()>)>;

  // Loads the history from role.events in `directory`. `warn` receives log messages, also on the
  // thread of `run`. Nothing is written before the first add().
  RoleHistory(const std::string& directory, std::function<void(const std::string&)> warn, Run run);

  void add(RoleEvent event);
  // Starts measuring the outage of a takeover from `at`, the last contact with the peer. Zero means
  // that there was no contact, and nothing is measured.
  void unserved_since(Instant at) { silent_since_ = at; }
  // Stores the time from unserved_since() to `at`, when clients are served again, as the outage of
  // the last takeover. Does nothing unless such a measurement is running.
  void served(Instant at);
  // Returns the events, oldest first.
  [[nodiscard]] const std::deque<RoleEvent>& events() const { return events_; }

 private:
  void read();
  void write(const std::string& line);
  // These run on the thread of `run`.
  void append(const std::string& line);
  void rewrite(const std::string& text);
  void give_up(const Error& error);

  const std::string path_;
  const std::function<void(const std::string&)> warn_;
  const Run run_;
  std::deque<RoleEvent> events_;
  Instant silent_since_;           // Zero: no gap is being measured.
  std::size_t lines_ = 0;          // The number of event lines in the file.
  std::atomic<bool> sound_{true};  // The file can be appended to.
  bool warned_ = false;            // Used only on the thread of `run`.
};

}  // namespace tandemq::failover
