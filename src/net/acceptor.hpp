// Acceptor: where all listeners bring their new sockets. It keeps their rate within its limits and
// hands them to the hubs in turn. Beyond limits.max_connections there are some places for
// newcomers: what becomes of them is decided when they have sent their CONNECT (broker/admit).
// While those are taken as well, newcomers wait in the kernel. Owned by MqttServer; the thread of
// the listeners.
#pragma once

#include "base/time.hpp"
#include "broker/telemetry/sys.hpp"
#include "config/listeners/listener_limits.hpp"
#include "net/accept_budget.hpp"
#include "net/hub.hpp"
#include "os/descriptor.hpp"
#include "os/entropy.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {

class Acceptor {
 public:
  // The hubs outlive it. `warn` is called at most once a second.
  Acceptor(std::vector<Hub*> hubs, const ListenerLimits& limits, std::uint32_t newcomers_max,
           std::function<void(const std::string&)> warn);

  void set_limits(const ListenerLimits& limits);

  // When the listener may accept its next connection: now, or later.
  [[nodiscard]] Instant next_at(std::uint16_t listener, Instant now);
  void dispatch(int socket, std::unique_ptr<Origin> origin, Transport transport);
  // It comes to a listener for proxies and is none of them. Closes the socket.
  void refuse_unlisted(Descriptor socket, const Origin& origin, Instant now);
  void warn_rate_limited(const std::string& reason, Instant now);

  [[nodiscard]] std::uint64_t connections(std::uint16_t listener = 0) const;  // Of all hubs.
  [[nodiscard]] NetCounts events() const;  // The same; any thread.
  [[nodiscard]] Traffic traffic() const;   // The same.

 private:
  void consume_budget(std::uint16_t listener);
  [[nodiscard]] bool is_full(std::uint16_t listener) const;  // 0: all of them.
  [[nodiscard]] AcceptBudget& budget_of(std::uint16_t listener) {
    return budgets_[listener < budgets_.size() ? listener : 0];
  }

  std::vector<Hub*> hubs_;
  std::size_t next_hub_ = 0;
  ListenerLimits limits_;
  const std::uint32_t newcomers_max_;
  std::vector<AcceptBudget> budgets_;  // The first is that of all, then each listener's.
  Entropy entropy_;
  std::function<void(const std::string&)> warn_;
  Instant warned_at_;
  std::atomic<std::uint64_t> unlisted_{0};
};

}  // namespace tandemq
