#include "server/net/connection_slots.hpp"

#include "base/ensure.hpp"

namespace tandemq {

ConnectionId ConnectionSlots::obtain() {
  ENSURE(!full(), "a full sink accepts no connection");
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.push_back({});
  }
  const std::uint32_t slot = free_.back();
  free_.pop_back();
  slots_[slot].used = true;
  return make_connection_id(sink_, ++slots_[slot].generation, slot);
}

void ConnectionSlots::release(ConnectionId id) {
  ENSURE(holds(id), "a connection is released once");
  slots_[connection_slot(id)].used = false;
  free_.push_back(connection_slot(id));
}

}  // namespace tandemq
