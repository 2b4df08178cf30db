// Heartbeat: one node's side of the protocol on the second path. It numbers its datagrams, answers
// the peer's, and detects replays. Sequence numbers rise within one incarnation of the peer. A
// datagram counts only if it answers this node's current incarnation. A restarted process is
// therefore accepted after its first answer.
//
// It keeps two times. received_at: a datagram arrived from the peer, so the peer is running.
// round_trip_at: this node sent a datagram that the peer answered, so both directions worked then
// or later. Delays in the network or in a queue do not advance round_trip_at.
//
// A primary that has lost its standby asks it to write down that it is outdated, once for each
// loss; the number of the loss comes back when that is on the disk (README.md, "Without a
// witness"). Knows no socket and no clock. Pure; owned by heartbeat_socket, or by the simulator.
#pragma once

#include "base/time.hpp"
#include "failover/probes/heartbeat_frame.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// What a node says of itself.
struct Beat {
  Term term;  // In which it leads, or the highest that it has seen.
  bool leads = false;
  bool in_sync = false;
  bool outdated = false;
  // Of a primary: the number of the loss after which its standby is to note that it is outdated.
  // 0: it need not.
  std::uint64_t outdate_request = 0;
  bool operator==(const Beat&) const = default;
};

class Heartbeat {
 public:
  struct Identity {
    std::uint64_t cluster = 0;
    std::uint64_t node = 0;
    std::uint64_t incarnation = 0;  // Not 0.
  };
  struct Receipt {
    bool counts = false;       // It is a valid heartbeat; peer() has its content.
    bool needs_reply = false;  // Its sender waits for an answer, to be believed.
  };
  static constexpr std::size_t kSentKept = 256;

  Heartbeat(std::string_view secret, Identity us) : us_(us) { set_secrets({std::string(secret)}); }

  // Takes what is signed with any of them, and signs with that of the peer's last datagram.
  void set_secrets(const std::vector<std::string>& secrets);

  // The next datagram.
  std::string beat(const Beat& own_state, Instant now);
  // The error is for the log: a sender that does not belong to this pair. What is late counts for
  // nothing.
  Result<Receipt> on_datagram(ByteView bytes, Instant now);

  // The last that counted; null: none yet.
  [[nodiscard]] const HeartbeatFrame* peer() const { return peer_ ? &*peer_ : nullptr; }
  [[nodiscard]] Instant received_at() const { return received_at_; }
  [[nodiscard]] Instant round_trip_at() const { return round_trip_at_; }

  // ---- Of a standby: whether the primary of `term` wants it to note that it is outdated, and that
  // this is on the disk.
  [[nodiscard]] bool is_outdate_requested(Term term) const;
  void confirm_outdated();
  // ---- Of a primary: the standby has noted that, after the loss of this number.
  [[nodiscard]] bool has_confirmed_outdated(std::uint64_t loss) const;

 private:
  struct Sent {
    std::uint64_t sequence = 0;
    Instant at;
  };
  using Number = HeartbeatFrame::Number;

  void record_round_trip(std::uint64_t sequence);

  std::vector<HeartbeatCodec> codecs_;
  std::size_t signs_with_ = 0;
  const Identity us_;
  std::uint64_t sequence_ = 0;
  std::deque<Sent> sent_;         // The last ones.
  std::uint64_t replied_to_ = 0;  // Our highest sequence that was answered.
  std::optional<HeartbeatFrame> peer_;
  std::optional<Number> unconfirmed_;  // It waits for an answer.
  Number confirmed_;                   // The sequence is the number of the loss.
  Instant received_at_;
  Instant round_trip_at_;
};

}  // namespace tandemq
