// DigestParts: digests of parts of the State, for comparison with the standby's. A part has so few
// sessions and deliveries that the core thread hardly stops for it. One a second is sent anyway, in
// turn; see Comparison for all of them on request.
// The State stands right behind the record whose lsn is given. Pure; owned by Feed, core thread.
#pragma once

#include "replication/protocol.hpp"
#include "session/state.hpp"

#include <cstddef>
#include <optional>

namespace tandemq {

class DigestParts {
 public:
  explicit DigestParts(const State& state) : state_(state) {}

  // The next part in turn, a second after the last one. A very large session is left out.
  [[nodiscard]] std::optional<StateDigest> next_due(Lsn lsn, Instant now);
  void postpone(Instant now);

  // The part that begins with the session `first`.
  [[nodiscard]] StateDigest part(Lsn lsn, std::size_t first) const;
  [[nodiscard]] bool is_last(const StateDigest& part) const;

 private:
  const State& state_;
  Instant due_at_;
  std::size_t next_ = 0;  // The first session of the next part.
};

}  // namespace tandemq
