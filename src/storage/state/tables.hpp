// Tables: the State as rows, so that recovery can start from a recent State instead of the start of
// the log. The log is authoritative. The tables lag behind it, and reflect the one position that
// TablesMeta records. TableChanges advances them to a later position. See
// docs/internals/store-format.md.
//
//   table          key                                fields of the value
//   meta           "state"                            position, next message id, terms
//   sessions       u32 session                        client id, user, expiry, times, incoming ids
//   subscriptions  u32 session | filter               options, identifier, [next retained topic]
//   messages       u64 message                        this message and some that came next
//   queue          u32 session | u64 block            the deliveries of one block
//   retained       u64 block                          a bit for each of 256 message ids
//   wills          client id                          the will, when it is due
//                  zero byte | topic                  its last SparkplugNoted
//   site_messages  u64 block                          digests of messages that other sites sent
//   bridges        name                               its last BridgeSet
//                  "$site"                            the last SiteNamed
//                  zero byte | key                    the value of its last ConfigPut
//
// Every value is: u8 format | fields | u32 checksum of table, key and all before. Numbers in keys
// are big-endian, so that the queue of a session is one range, oldest first. Items share rows,
// because writing a row costs about as much as routing ten messages.
// Plain values; the functions are pure.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/wire.hpp"
#include "storage/journal/message.hpp"
#include "storage/journal/record.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// The version of the layout as a whole. Each row stores only the format of its own table.
inline constexpr std::uint8_t kTableFormat = 8;

inline constexpr char kSparkplugKey = '\0';  // In Table::wills; no client id contains it.
inline constexpr char kConfigKey = '\0';     // In Table::bridges; no bridge name contains it.
inline constexpr std::string_view kSiteKey = "$site";  // In Table::bridges; not a bridge name.

// The tables, in the order in which they must be loaded: a row refers only to earlier tables.
enum class Table : std::uint8_t {
  meta,
  sessions,
  subscriptions,
  messages,
  queue,
  retained,
  wills,
  site_messages,
  bridges,
  count
};
inline constexpr std::size_t kTableCount = static_cast<std::size_t>(Table::count);

std::string_view name(Table table);

struct TableRow {
  Table table{};
  std::string key;
  std::string value;
};

struct TableKey {
  Table table{};
  std::string key;
};

// An instruction to rewrite a row of Table::messages with only these messages.
struct KeptMessages {
  MessageId row{};  // The row's key, which is its original first message.
  std::vector<MessageId> messages;
};

// The changes of one collection. They are written atomically, in the order of these fields. The
// rows are in deques, because a vector that grows would move millions of them in one step.
struct TableChanges {
  Position at;                   // The position of the tables afterwards; also in `puts`.
  std::deque<TableKey> deletes;  // The rows to delete, which need not exist.
  std::vector<KeptMessages> kept;
  std::deque<TableRow> puts;
  std::vector<std::vector<MessageRef>> messages;  // One row each; the writing thread encodes them.
};

// Returns the value of a row: the format, the fields and the checksum.
std::string seal_row(Table table, ByteView key, ByteView fields);
// Returns the fields of a row's value. Fails if the checksum or the format is wrong.
Result<ByteView> open_row(Table table, ByteView key, ByteView value);

// Returns the key for a message id. A message is in the last row whose key is not above its own.
std::string message_key(MessageId id);
TableRow message_row(const std::vector<MessageRef>& messages);  // They must be sorted by id.
Result<std::vector<MessageRef>> read_message_row(ByteView key, ByteView value);
// Calls `visit` with each message of the row and its bytes. On failure some may have been visited.
Result<void> visit_message_row(ByteView key, ByteView value,
                               const std::function<void(const MessageView&, ByteView)>& visit);
// Returns the row's value with only the kept messages, or `value` unchanged if it is unreadable.
std::string keep_messages(const KeptMessages& kept, ByteView value);

// A row of Table::retained says which messages of a block of ids are retained; the messages have
// the topics.
inline constexpr std::uint64_t kRetainedBlockIds = 256;
using RetainedBits = std::array<std::uint8_t, kRetainedBlockIds / 8>;  // The lowest bit first.
// Returns the key of a block in Table::retained or Table::site_messages.
std::string block_key(std::uint64_t block);
TableRow retained_row(std::uint64_t block, const RetainedBits& bits);
// Returns the ids of the retained messages, in order.
Result<std::vector<MessageId>> read_retained_row(ByteView key, ByteView value);

// The content of the only row of Table::meta, whose key is "state".
struct TablesMeta {
  Position position;
  MessageId next_message_id{1};
  TermHistory terms;
};
TableRow tables_meta_row(const TablesMeta& at);
Result<TablesMeta> read_tables_meta(ByteView key, ByteView value);

}  // namespace tandemq
