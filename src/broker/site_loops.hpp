// SiteLoops: finds messages that return over a ring of bridges in which one broker does not use
// MQTT 5. They lose their tandemq-via there, so they look new in each round, and only topic and
// payload are left to compare. A message has returned if it was sent over a bridge, was not
// published by another one, and soon arrives from there. If this is half of the messages without
// the property, there is a ring. Then repeated messages are dropped until none arrive for a while.
// A device that repeats its value is not mistaken for a ring, because all its messages arrive from
// one side. Owned by the broker's BrokerContext; core thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace tandemq {

class SiteLoops {
 public:
  // A message leaves over a bridge; `content` is a checksum of topic and payload, `from` the
  // session that has published it.
  void leaves(std::uint64_t content, SessionId from, Instant now);
  // A message without the property arrives from a bridge. True: drop it.
  bool comes_back(std::uint64_t content, SessionId from, Instant now);

 private:
  struct Seen {
    std::uint64_t content = 0;
    Instant at;        // The last time.
    SessionId from{};  // The first time.
  };
  // As it was seen last, and is seen now.
  Seen note(std::uint64_t content, SessionId from, Instant now);

  std::vector<Seen> seen_;  // By content; a later one takes the place of another.
  std::uint32_t arrivals_ = 0;
  std::uint32_t returns_ = 0;
  Instant drops_until_{};
};

}  // namespace tandemq
