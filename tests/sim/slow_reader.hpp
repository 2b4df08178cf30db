// SlowReader: the thread that reads bodies back (server/core/body_reader) in virtual time: a
// request is read from the tables at one time and answered at another, in order.
// Owned by a simulation; ends with the process.
#pragma once

#include "server/core/primary.hpp"
#include "storage/store/bodies.hpp"
#include "tests/sim/seeded_random.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace tandemq::sim {

class SlowReader {
 public:
  SlowReader(const Store& store, SeededRandom& random) : store_(store), random_(random) {}

  void ask(BodyRequest&& request, Instant now);
  [[nodiscard]] Instant next_due() const;
  // True: the Primary was given an answer.
  bool act(Primary& primary, Instant now);
  [[nodiscard]] bool is_idle() const { return readings_.empty(); }
  [[nodiscard]] std::uint64_t bodies_read() const { return bodies_read_; }

 private:
  struct Reading {
    BodyRequest request;
    Instant due;
    std::optional<BodiesRead> read;
  };

  const Store& store_;
  SeededRandom& random_;
  std::deque<Reading> readings_;
  std::uint64_t bodies_read_ = 0;
};

}  // namespace tandemq::sim
