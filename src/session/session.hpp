// Session: what the broker remembers of a client between its connections (section 4.1). A session
// that is not durable ends with its connection and never appears in the log, but it is in the same
// State and obeys the same rules.
// Part of State: changed by State::apply alone.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "journal/message.hpp"
#include "session/outgoing.hpp"

#include <cstdint>
#include <set>
#include <string>

#include <boost/container/vector.hpp>

namespace tandemq {

inline constexpr std::uint32_t kNeverExpires = 0xFFFFFFFF;  // [MQTT-3.1.2-23] and 3.1.2.11.2.

// The waiting deliveries of a persistent session that stay unpacked: while they are being sent, and
// otherwise.
inline constexpr std::size_t kUnpackedSending = 1'024;
inline constexpr std::size_t kUnpackedIdle = 2;

// A QoS 2 PUBLISH of the client whose PUBREL has not arrived yet.
struct IncomingPublish {
  std::uint16_t packet_id = 0;
  std::uint32_t digest = kNoDigest;  // See publish_digest(). An imported id may have none.
  bool operator==(const IncomingPublish&) const = default;
};

// A third smaller than std::vector.
using IncomingPublishes = boost::container::vector<
    IncomingPublish, void,
    boost::container::vector_options_t<boost::container::stored_size<std::uint32_t>>>;

struct Session {
  SessionId id{};
  bool persistent = false;
  bool bridge = false;  // To another site, or to a database.
  bool marked = false;  // Among those whose rows may have to be written.
  std::uint32_t expiry_s = 0;
  std::uint32_t filter_bytes = 0;  // Of all `filters`.
  std::string client_id;
  std::string user_name;
  Instant opened_at;
  Instant suspended_at = Instant::never();  // Never while it has a connection.
  std::set<std::string, std::less<>> filters;
  Outgoing outgoing;
  IncomingPublishes incoming;      // Sorted by packet id.
  std::uint64_t row_checksum = 0;  // Of its row in the tables; 0: it has none.

  [[nodiscard]] bool connected() const { return suspended_at.is_never(); }
  [[nodiscard]] Instant expires_at() const {
    return connected() || expiry_s == kNeverExpires ? Instant::never()
                                                    : suspended_at + Seconds(expiry_s);
  }
  // Returns true if the next delivery that waits has to be packed.
  [[nodiscard]] bool packs_next(bool sending) const {
    return outgoing.packed_count() > 0 ||
           (persistent && outgoing.queued_count() >= (sending ? kUnpackedSending : kUnpackedIdle));
  }
  // Returns null if the packet id is not in use.
  [[nodiscard]] const IncomingPublish* find_incoming(std::uint16_t packet_id) const;
  [[nodiscard]] bool has_incoming(std::uint16_t packet_id) const {
    return find_incoming(packet_id) != nullptr;
  }
};
static_assert(sizeof(Session) <= 224, "an idle connection stays within its budget");

}  // namespace tandemq
