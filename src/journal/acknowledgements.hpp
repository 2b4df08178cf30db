// Tells the records that a client or an operator relies on from those that a primary writes by
// itself, such as wills and expiries. Only the first kind is a loss if the log is cut. Pure; any
// thread.
#pragma once

#include "journal/record.hpp"

#include <cstddef>

namespace tandemq {

// Returns whether the mutation at `index` stores a will. A will has its client as the publisher,
// and follows the WillCleared of that client. Version 1.0.0 marked only retained wills in this way.
bool stores_will(const OpenedRecord& record, std::size_t index);

// Returns whether committing the record may acknowledge something: a message, a session, a
// subscription, a step of a QoS 2 delivery, a configuration or a restore.
bool acknowledges(const OpenedRecord& record);

}  // namespace tandemq
