// MemoryPressure decides how the broker reacts when the process nears memory.max_bytes. Each stage
// starts at one percentage and ends at a lower one, so that it does not flap. First the broker
// stops reading from the heaviest publishers until there is room: their acknowledged messages are
// kept, and further ones wait on their own machines. Then it also refuses new clients. It measures
// nothing itself; the sizes are passed in. Part of Backpressure; core thread.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;

enum class Pressure : std::uint8_t {
  none,
  publishers,   // The broker does not read from the heaviest publishers.
  connections,  // New clients are refused, too.
};
std::string_view name(Pressure pressure);

class MemoryPressure {
 public:
  // Updates the pressure and returns whether it has changed. A `max_bytes` of 0 means no limit.
  bool update(std::uint64_t resident_bytes, std::uint64_t max_bytes);

  [[nodiscard]] Pressure pressure() const { return pressure_; }
  [[nodiscard]] bool holds_publishers() const { return pressure_ >= Pressure::publishers; }
  [[nodiscard]] bool refuses_connections() const { return pressure_ == Pressure::connections; }
  // Returns whether memory is short enough for the broker to measure what each client publishes.
  [[nodiscard]] bool measures() const { return measures_; }

  [[nodiscard]] std::uint64_t resident_bytes() const { return resident_bytes_; }
  [[nodiscard]] std::uint64_t max_bytes() const { return max_bytes_; }

 private:
  Pressure pressure_ = Pressure::none;
  bool measures_ = false;
  std::uint64_t resident_bytes_ = 0;
  std::uint64_t max_bytes_ = 0;
};

struct PublisherLoad {
  ConnectionId id{};
  std::uint64_t bytes = 0;  // The payload bytes since the last measurement.
};

// Returns the fewest publishers that together have sent at least half of the bytes. Returns none if
// the total is below 1/100,000 of `max_bytes`, the memory limit.
std::vector<ConnectionId> heaviest(std::vector<PublisherLoad> publishers, std::uint64_t max_bytes);

// Updates the pressure, pauses or resumes publishers, and returns whether the pressure has changed.
// Call it about twice a second.
bool apply_memory_pressure(Step& step, std::uint64_t resident_bytes, std::uint64_t max_bytes);

}  // namespace tandemq
