// Comparison: tracks an online comparison of the two nodes' States. It proceeds one part at a time,
// and both nodes digest each part at the same log position. Pure; owned by Feed, core thread.
//
// DigestParts: computes digests of parts of the State, for comparison with the standby's. A part is
// small enough not to stall the core thread. One part per second is sent routinely, in rotation; a
// Comparison sends all of them on request. The `lsn` arguments name the last record applied to the
// State. Pure; owned by Feed, core thread.
#pragma once

#include "replication/protocol.hpp"
#include "storage/state/state.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

class Comparison {
 public:
  enum class Phase : std::uint8_t {
    none,       // No comparison was requested.
    under_way,  // Parts are being compared.
    equal,      // All parts were equal.
    differs,    // One part differed.
    broken,     // The comparison was interrupted.
  };

  // Begins a comparison, unless one is running or its result is held. Ends the hold.
  void request(Instant now);
  // Keeps the result for a caller that has stopped waiting, and will repeat its request by `until`.
  void hold_result(Instant until) { held_until_ = until; }
  void sent(const StateDigest& ours, bool is_last);
  // Compares the standby's digest with the one sent last. Ignores a digest that was not requested.
  void receive(const StateDigest& theirs);
  // Ends a running comparison as `differs` or `broken`.
  void end(std::string why, bool differs);

  [[nodiscard]] bool wants_part() const { return phase_ == Phase::under_way && !awaits_; }
  [[nodiscard]] std::size_t next_session() const { return last_.last_session; }

  [[nodiscard]] Phase phase() const { return phase_; }
  // Returns the log position at which the first part of the State was compared.
  [[nodiscard]] Lsn first_lsn() const { return first_lsn_; }
  // Returns the log position at which the latest part of the State was compared.
  [[nodiscard]] Lsn last_lsn() const { return last_.lsn; }
  [[nodiscard]] std::uint64_t parts() const { return parts_; }
  // Returns this node's combined digest of all parts compared so far.
  [[nodiscard]] std::uint64_t ours() const { return ours_; }
  // Returns the standby's combined digest of all parts compared so far.
  [[nodiscard]] std::uint64_t theirs() const { return theirs_; }
  [[nodiscard]] const std::string& why() const { return why_; }

 private:
  Phase phase_ = Phase::none;
  StateDigest last_;  // The digest that was sent last.
  bool awaits_ = false;
  bool is_last_ = false;
  Lsn first_lsn_ = 0;
  std::uint64_t parts_ = 0;
  std::uint64_t ours_ = 0;
  std::uint64_t theirs_ = 0;
  std::string why_;
  Instant held_until_;
};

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
