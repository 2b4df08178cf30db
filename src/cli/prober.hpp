// Prober measures when clients are served during a drill. Every 10 ms it opens a connection to each
// target. A plain MQTT listener must respond to CONNECT with CONNACK within a second, and any other
// listener must accept the connection. A refusal counts as a response, except for "server
// unavailable". The drill owns it and calls it from the main thread; the probes run in the Prober's
// own thread.
#pragma once

#include "base/mailbox.hpp"
#include "base/os/worker_thread.hpp"
#include "base/result.hpp"
#include "cli/drill.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <vector>

#include <asio/steady_timer.hpp>

namespace tandemq {

class Prober {
 public:
  using Clock = std::chrono::steady_clock;
  struct Response {
    Clock::time_point sent_at;
    Clock::time_point received_at;
  };

  ~Prober() { worker_.stop(); }

  // Resolves the targets and starts probing. Call it once. Fails if a host name does not resolve.
  Result<void> start(const std::vector<DrillTarget>& targets);
  // Returns the responses that have arrived since the last call.
  [[nodiscard]] std::vector<Response> take_responses();
  // Returns the number of probes sent since start().
  [[nodiscard]] std::uint64_t probe_count() const { return probe_count_.load(); }

 private:
  struct Probe;

  void probe_all();

  WorkerThread worker_;
  asio::steady_timer timer_{worker_.io()};
  std::vector<DrillTarget> targets_;  // Each host is an IP address.
  std::atomic<std::uint64_t> probe_count_{0};
  Mailbox<Response> responses_{kUnbounded, [] {}};
};

}  // namespace tandemq
