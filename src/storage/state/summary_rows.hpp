// A summary row has all that the State keeps of a row of Table::messages whose bodies stay on disk,
// so that a start need not read those. It has the same key, and is sealed like any other row:
//
//   PackedNumbers with the columns of a MessageRow | for each message: little-endian u64 digest
//
// This is the form that the messages have in memory, so a start only validates and copies it.
// Summaries are derived data of one store. They are not replicated. Pure.
#pragma once

#include "base/result.hpp"
#include "storage/state/message_table.hpp"

#include <string>

namespace tandemq {

// A store discards summaries of any other format.
inline constexpr std::uint8_t kSummaryFormat = 2;

// Returns the facts that the State keeps of a message, which is encoded as `bytes`.
PackedMessage packed_message(const MessageView& message, ByteView bytes);
// Returns the summary of a row of Table::messages. That of an unusable row cannot be read.
std::string summarise_message_row(ByteView key, ByteView value);
// Returns a row whose messages are packed and without references.
Result<MessageRow> read_summary_row(ByteView key, ByteView value);

}  // namespace tandemq
