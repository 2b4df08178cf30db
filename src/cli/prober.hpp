// Prober: connects to addresses again and again, as a client does: every 10 ms a connection to
// each, on which a plain listener has to answer CONNECT with CONNACK, and another one has to
// accept. What has no answer within a second has none. A refusal is an answer, but for "server
// unavailable".
// Owned by main, whose thread calls it; it works in a thread of its own.
#pragma once

#include "base/mailbox.hpp"
#include "base/result.hpp"
#include "cli/drill.hpp"
#include "os/worker_thread.hpp"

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

  // Once. The error says which name has no address.
  Result<void> start(const std::vector<DrillTarget>& targets);
  // The answers since the last call.
  [[nodiscard]] std::vector<Response> take_responses();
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
