// MemoryPressure: what the broker does about the memory of the process, in steps. Each begins at a
// part of memory.max_bytes and ends at a lower one, so that it does not flap. First the broker
// stops reading from the publishers that send most, until there is room: what they were
// acknowledged stays, and what they still send waits on their machines. Then it refuses new
// clients, too. Pure: the bytes come in as values. Part of Backpressure; core thread.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;

enum class Pressure : std::uint8_t {
  none,
  publishers,   // The broker does not read from those that publish most.
  connections,  // New clients are refused, too.
};
std::string_view name(Pressure pressure);

class MemoryPressure {
 public:
  // Returns whether the pressure has changed. `max_bytes` 0 means no limit.
  bool update(std::uint64_t resident_bytes, std::uint64_t max_bytes);

  [[nodiscard]] Pressure pressure() const { return pressure_; }
  [[nodiscard]] bool holds_publishers() const { return pressure_ >= Pressure::publishers; }
  [[nodiscard]] bool refuses_connections() const { return pressure_ == Pressure::connections; }
  // A step is near: the broker counts what each client publishes.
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
  std::uint64_t bytes = 0;  // Since the last look.
};

// The fewest publishers that together have sent half of the bytes or more. None if all together
// publish too little to matter.
std::vector<ConnectionId> heaviest(std::vector<PublisherLoad> publishers, std::uint64_t max_bytes);

// To be called about every half a second. True if the pressure has changed.
bool apply_memory_pressure(Step& step, std::uint64_t resident_bytes, std::uint64_t max_bytes);

}  // namespace tandemq
