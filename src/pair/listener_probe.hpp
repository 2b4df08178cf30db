// ListenerProbe: whether a node that follows could serve clients. Another process may take one of
// its ports at any time, and the node has to notice that before it takes over. So it tries to open
// its listeners every second, and logs when the result changes.
// Owned by PairService; core thread.
#pragma once

#include "base/time.hpp"
#include "failover/log_line.hpp"

#include <functional>
#include <string>
#include <utility>

namespace tandemq {

class ListenerProbe {
 public:
  struct Callbacks {
    // Why the listeners cannot be opened. Empty: they can be.
    std::function<std::string()> try_listeners;
    std::function<void(const failover::LogLine&)> changed;
  };

  explicit ListenerProbe(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

  // Tries if a second has passed. Not for a node that leads.
  void poll(Instant now);
  // Tries at once, for a decision that must not rest on a result that is a second old.
  void probe_now(Instant now);
  // What try_listeners() returned last.
  [[nodiscard]] const std::string& blocker() const { return blocker_; }

 private:
  const Callbacks callbacks_;
  std::string blocker_;
  Instant probed_at_;
};

}  // namespace tandemq
