// Tells the records that a client or an operator relies on from those that a primary writes by
// itself, such as wills and expiries. Only the first kind is a loss if the log is cut. Pure; any
// thread.
#pragma once

#include "storage/journal/record.hpp"

namespace tandemq {

// Returns whether committing the record may acknowledge something: a message, a session, a
// subscription, a step of a QoS 2 delivery, a configuration or a restore.
bool acknowledges(const OpenedRecord& record);

}  // namespace tandemq
