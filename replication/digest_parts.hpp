// DigestParts: computes digests of parts of the State, for comparison with the standby's. A part is
// small enough not to stall the core thread. One part per second is sent routinely, in rotation; a
// Comparison sends all of them on request. The `lsn` arguments name the last record applied to the
// State. Pure; owned by Feed, core thread.
#pragma once

#include "replication/protocol.hpp"
#include "storage/state/state.hpp"

#include <cstddef>
#include <optional>

namespace tandemq {

class DigestParts {
 public:
  explicit DigestParts(const State& state) : state_(state) {}

  // Returns the digest of the next range of sessions, in rotation. Returns nothing within a second
  // of the last turn, or if it skips a very large session.
  [[nodiscard]] std::optional<StateDigest> next_due(Lsn lsn, Instant now);
  void postpone(Instant now);

  // Returns the digest of the part that begins with the session slot `first`.
  [[nodiscard]] StateDigest part(Lsn lsn, std::size_t first) const;
  [[nodiscard]] bool is_last(const StateDigest& part) const;

 private:
  const State& state_;
  Instant due_at_;
  std::size_t next_ = 0;  // The first session of the next part.
};

}  // namespace tandemq
