// SiteLoops: finds messages that return over a ring of bridges in which one broker does not use
// MQTT 5. They lose their tandemq-via there, so they look new in each round, and only topic and
// payload are left to compare. A message goes round if it keeps arriving from a bridge after it has
// left by another one, while its first publisher is silent. If that is a quarter of the messages
// without the property, there is a ring. Then what returns is dropped, until nothing does for a
// while. A device at another site that repeats a value from here looks the same, but it goes on
// when nothing leaves any more, which ends the dropping.
// Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace tandemq {

// The evidence for a ring. Trusted bridges share one. An untrusted bridge has its own, so that it
// cannot cause messages between others to be dropped.
struct RingEvidence {
  std::uint64_t looping_content = 0;  // The last content that went round.
  std::uint32_t arrivals = 0;
  std::uint32_t returns = 0;
  Instant drops_until{};
};

class SiteLoops {
 public:
  // A message leaves over a bridge. `content`: a checksum of topic and payload. `from`: the session
  // that has published it. `to`: that of the bridge; none: several.
  void record_departure(std::uint64_t content, SessionId from, SessionId to, Instant now);
  // A message without the property arrives from a bridge. True: drop it.
  bool should_drop(std::uint64_t content, SessionId from, Instant now, RingEvidence& evidence);
  // Returns the evidence from the messages that one connection publishes and another receives.
  // The reference is valid until the next call.
  RingEvidence& between(ConnectionId from, ConnectionId to);

 private:
  struct Departure {
    std::uint64_t content = 0;
    Instant at;                        // The last time.
    SessionId from{};                  // The first publisher,
    SessionId to{};                    // and where its message went.
    SessionId back = SessionId::none;  // The first bridge that has returned it,
    std::uint32_t rounds = 0;          // and how often since `from` has published it.
  };

  Departure* find(std::uint64_t content, Instant now);  // Null: it has not left lately.

  std::vector<Departure> departures_;  // By content; a later one takes the place of another.
  std::map<std::pair<ConnectionId, ConnectionId>, RingEvidence> between_;
};

}  // namespace tandemq
