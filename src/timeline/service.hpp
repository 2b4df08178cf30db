// Service: stores the timeline on a thread of its own, and exchanges it with the other node. Only
// query() and the destructor wait for that thread, and both give up if the disk is stalled.
// Owned by serve(), so it outlives a Node.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "timeline/entry.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace tandemq::timeline {

class Service {
 public:
  // Queues an entry whose times are wall time, and fills in Entry::node. Any thread.
  void add(Entry entry);
  // Returns the matching entries, including all that were added before the call. Blocks, so the
  // core thread must not call it. The error is for the operator.
  [[nodiscard]] Result<Page> query(const Query& query) const;
};

}  // namespace tandemq::timeline
