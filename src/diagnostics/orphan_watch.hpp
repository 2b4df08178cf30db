// OrphanWatch reports the sessions that queue messages for a user who no longer exists. Each poll
// checks one page of sessions. Part of ProblemWatch; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/context.hpp"

#include <cstddef>

namespace tandemq {

class OrphanWatch {
 public:
  void poll(BrokerContext& context, Instant now);

 private:
  std::size_t next_session_ = 0;
};

}  // namespace tandemq
