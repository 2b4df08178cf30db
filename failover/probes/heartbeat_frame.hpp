// heartbeat_frame: one datagram of the second path between the nodes, as a value and as bytes.
//
//   8 bytes "TQBEAT" 0 version | u64 cluster | u64 node | u64 incarnation | u64 sequence
//   | u64 incarnation, u64 sequence of the datagram it answers | u64 counter, u64 node of a term
//   | u8 flags | u64 outdate_request | u64 outdate_ack | 32 bytes tag
//
//   cluster  checksum of cluster.id       flags  1 leads, 2 in sync, 4 yields
//   tag      HMAC-SHA256(key, all before); key = HMAC-SHA256(secret, "tandemq heartbeat")
//
// Numbers are big-endian. The tag proves the sender, not the time: Heartbeat detects replays. Pure
// values; any thread.
#pragma once

#include "access/digest.hpp"
#include "base/result.hpp"
#include "base/wire.hpp"
#include "storage/journal/term.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::uint8_t kHeartbeatVersion = 1;
inline constexpr std::size_t kHeartbeatSize = 8 + 8 * 8 + 1 + 2 * 8 + kSha256Size;

// The state that a node reports in its heartbeats.
struct Beat {
  Term term;  // The term in which the node leads, or the highest that it has seen.
  bool leads = false;
  bool in_sync = false;
  // The node's term gives it no claim against a peer that leads alone; see yielding.hpp. The
  // preview ignores this flag, and sets it only on an outdated standby.
  bool yields = false;
  // On a primary: the number of the loss for which the standby must record that it is outdated. 0:
  // no request.
  std::uint64_t outdate_request = 0;
  bool operator==(const Beat&) const = default;
};

struct HeartbeatFrame : Beat {
  // The identity of a datagram. Incarnation 0 means none.
  struct Number {
    std::uint64_t incarnation = 0;  // A random number that identifies the sending process.
    std::uint64_t sequence = 0;     // Counts up from 1.
    bool operator==(const Number&) const = default;
  };

  std::uint64_t cluster = 0;
  std::uint64_t node = 0;  // The sender's number, as in a Term.
  Number number{};
  Number replies_to{};  // The last datagram that the sender has received.
  // The last outdate_request of the recipient that the sender has confirmed.
  std::uint64_t outdate_ack = 0;
  bool operator==(const HeartbeatFrame&) const = default;
};

// Signs and verifies datagrams with a key that is derived from the cluster's secret.
class HeartbeatCodec {
 public:
  explicit HeartbeatCodec(std::string_view secret);

  [[nodiscard]] std::string encode(const HeartbeatFrame& frame);
  // Verifies and parses a datagram. Fails if it is malformed or signed with another secret.
  [[nodiscard]] Result<HeartbeatFrame> decode(ByteView bytes);

 private:
  HmacSha256 hmac_;
};

std::uint64_t cluster_number_of(std::string_view cluster_id);

}  // namespace tandemq
