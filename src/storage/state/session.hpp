// Session: the state that the broker keeps for a client (section 4.1). A session that is not
// persistent ends with its connection and never appears in the log, but it is in the same State and
// follows the same rules. Owned by State, which alone changes it.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "storage/journal/message.hpp"
#include "storage/state/outgoing.hpp"

#include <cstdint>
#include <set>
#include <string>

#include <boost/container/vector.hpp>

namespace tandemq {

inline constexpr std::uint32_t kNeverExpires = 0xFFFFFFFF;  // [MQTT-3.1.2-23] and 3.1.2.11.2.

// The number of a persistent session's queued deliveries that stay unpacked: while the queue is
// being sent, and while it is idle.
inline constexpr std::size_t kUnpackedSending = 1'024;
inline constexpr std::size_t kUnpackedIdle = 2;

// A QoS 2 PUBLISH of the client whose PUBREL has not arrived yet.
struct IncomingPublish {
  std::uint16_t packet_id = 0;
  std::uint32_t digest = kNoDigest;  // See publish_digest(). An imported id may have none.
  bool operator==(const IncomingPublish&) const = default;
};

// This type is a third smaller than std::vector.
using IncomingPublishes = boost::container::vector<
    IncomingPublish, void,
    boost::container::vector_options_t<boost::container::stored_size<std::uint32_t>>>;

struct Session {
  SessionId id{};
  bool persistent = false;
  bool bridge = false;  // The session belongs to a bridge or a sink.
  bool marked = false;  // The session is in TableMarks::sessions.
  std::uint32_t expiry_s = 0;
  std::uint32_t filter_bytes = 0;  // The total length of `filters`.
  std::string client_id;
  std::string user_name;
  Instant opened_at;
  Instant suspended_at = Instant::never();  // never() while the client is connected.
  std::set<std::string, std::less<>> filters;
  Outgoing outgoing;
  IncomingPublishes incoming;      // Sorted by packet id.
  std::uint64_t row_checksum = 0;  // The checksum of its table row, or 0 if it has none.

  [[nodiscard]] bool connected() const { return suspended_at.is_never(); }
  [[nodiscard]] Instant expires_at() const {
    return connected() || expiry_s == kNeverExpires ? Instant::never()
                                                    : suspended_at + Seconds(expiry_s);
  }
  // Returns whether the next queued delivery must be packed.
  [[nodiscard]] bool packs_next(bool sending) const {
    return outgoing.packed_count() > 0 ||
           (persistent && outgoing.queued_count() >= (sending ? kUnpackedSending : kUnpackedIdle));
  }
  // Returns the client's QoS 2 PUBLISH with this packet id if it still awaits PUBREL, or else null.
  [[nodiscard]] const IncomingPublish* find_incoming(std::uint16_t packet_id) const;
  [[nodiscard]] bool has_incoming(std::uint16_t packet_id) const {
    return find_incoming(packet_id) != nullptr;
  }
};
static_assert(sizeof(Session) <= 224, "an idle connection stays within its budget");

}  // namespace tandemq
