// A summary row has all that the State keeps of a row of Table::messages whose bodies stay on disk,
// so that a start need not read those. It has the same key, and is sealed like any other row:
//
//   for each message: varint distance from the id before it | expiry | varint size | u64 digest
//
// Summaries are derived data of one store. They are not replicated. Pure.
#pragma once

#include "base/result.hpp"
#include "storage/state/message_table.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns the facts that the State keeps of a message, which is encoded as `bytes`.
PackedMessage packed_message(const MessageView& message, ByteView bytes);
// Returns the summary of a row of Table::messages. That of an unusable row cannot be read.
std::string summarise_message_row(ByteView key, ByteView value);
// Returns at least one message, sorted by id and without references.
Result<std::vector<PackedMessage>> read_summary_row(ByteView key, ByteView value);

}  // namespace tandemq
