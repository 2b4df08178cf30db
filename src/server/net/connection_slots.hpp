// ConnectionSlots allocates the connection ids of one sink, and tracks which are in use. Slots are
// reused, but ids never are: each reuse starts a new generation, so a late output for a closed
// connection finds nothing. The most recently freed slot is reused first, which keeps the tables
// short. Owned by a hub or another sink, and used on its thread.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <vector>

namespace tandemq {

class ConnectionSlots {
 public:
  explicit ConnectionSlots(std::uint8_t sink) : sink_(sink) {}

  [[nodiscard]] bool full() const { return free_.empty() && slots_.size() == kConnectionSlotsMax; }
  ConnectionId obtain();  // Returns a new id. Must not be called when full().
  void release(ConnectionId id);

  [[nodiscard]] bool holds(ConnectionId id) const {
    const std::uint32_t slot = connection_slot(id);
    return slot < slots_.size() && slots_[slot].used &&
           id == make_connection_id(sink_, slots_[slot].generation, slot);
  }
  [[nodiscard]] std::size_t count() const { return slots_.size() - free_.size(); }
  // Returns the number of slots, including free ones.
  [[nodiscard]] std::size_t slot_count() const { return slots_.size(); }

 private:
  struct Slot {
    std::uint32_t generation = 0;
    bool used = false;
  };

  std::uint8_t sink_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
};

}  // namespace tandemq
