// StandbyLink: what a primary knows of its connection to the standby: the standby's Hello, when it
// last sent something, and which Pings it has answered. Each answer is a promise: the standby does
// not claim the lead for heartbeat.timeout_ms from the moment that the Ping was sent.
// Pure; owned by Feed, core thread.
#pragma once

#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/protocol.hpp"

#include <cstdint>
#include <deque>

namespace tandemq {

class StandbyLink {
 public:
  explicit StandbyLink(const ReplicationConfig& config);

  void begin(const Hello& hello, Instant now);
  void received_frame(Instant now) { last_frame_at_ = now; }
  [[nodiscard]] Ping ping(Lsn committed, bool in_sync, Instant now);
  // Whether a Ping with this number, or a higher one, was sent on this connection.
  [[nodiscard]] bool has_sent(std::uint64_t number) const { return number <= pings_; }
  void on_ping_response(std::uint64_t number);  // With all Pings before it.

  [[nodiscard]] Instant next_ping_at() const { return pinged_at_ + ping_interval_; }
  // These are of the last connection if there is none.
  [[nodiscard]] const Hello& hello() const { return hello_; }
  [[nodiscard]] Instant last_frame_at() const { return last_frame_at_; }
  [[nodiscard]] Instant promised_at() const { return promised_at_; }  // Zero: never.

 private:
  struct Sent {
    std::uint64_t number = 0;
    Instant at;
  };

  const Milliseconds ping_interval_;
  Hello hello_;
  Instant last_frame_at_;
  Instant pinged_at_;
  std::uint64_t pings_ = 0;  // Of this connection.
  std::deque<Sent> pending_pings_;
  Instant promised_at_;
};

}  // namespace tandemq
