#include "storage/state/tables.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kRowChecksumSize = 4;
constexpr std::string_view kStateKey = "state";

constexpr std::uint8_t row_format(Table table) {
  return table == Table::queue || table == Table::messages || table == Table::retained ? 2 : 1;
}

std::uint32_t row_checksum(Table table, ByteView key, ByteView bytes) {
  const std::uint64_t key_checksum = checksum(key, static_cast<std::uint64_t>(table));
  return static_cast<std::uint32_t>(checksum(bytes, key_checksum));
}

}  // namespace

std::string_view name(Table table) {
  constexpr std::array<std::string_view, kTableCount> kNames = {
      "meta",     "sessions", "subscriptions", "messages", "queue",
      "retained", "wills",    "site_messages", "bridges"};
  return kNames[static_cast<std::size_t>(table)];
}

std::string seal_row(Table table, ByteView key, ByteView fields) {
  std::string value;
  value.reserve(fields.size() + 1 + kRowChecksumSize);
  Writer writer(value);
  writer.u8(row_format(table));
  writer.bytes(fields);
  writer.u32(row_checksum(table, key, value));
  return value;
}

Result<ByteView> open_row(Table table, ByteView key, ByteView value) {
  if (value.size() < 1 + kRowChecksumSize) return failure("cut short");
  const ByteView sealed = value.substr(0, value.size() - kRowChecksumSize);
  Reader tail(value.substr(sealed.size()));
  if (tail.u32() != row_checksum(table, key, sealed)) return failure("checksum does not match");
  const auto format = static_cast<std::uint8_t>(sealed.front());
  if (format != row_format(table))
    return failure(
        fmt::format("format {} is not supported, only format {}", format, row_format(table)),
        Error::Cause::other_format);
  return sealed.substr(1);
}

std::string message_key(MessageId id) {
  return block_key(number(id));
}

TableRow message_row(const std::vector<MessageRef>& messages) {
  std::string fields;
  Writer writer(fields);
  for (const MessageRef& message : messages) write_message(writer, *message);
  std::string key = message_key(messages.front()->id);
  std::string value = seal_row(Table::messages, key, fields);
  return {Table::messages, std::move(key), std::move(value)};
}

Result<void> visit_message_row(ByteView key, ByteView value,
                               const std::function<void(const MessageView&, ByteView)>& visit) {
  const TRY(fields, open_row(Table::messages, key, value));
  MessageId previous = MessageId::none;
  for (Reader reader(*fields); !reader.done();) {
    const std::size_t start = fields->size() - reader.size();
    const MessageView message = read_message_view(reader);
    const bool rises = start == 0 ? message_key(message.id) >= key : message.id > previous;
    if (!reader.ok() || !rises) return failure("the messages are malformed or out of order");
    previous = message.id;
    visit(message, fields->substr(start, fields->size() - reader.size() - start));
  }
  return {};
}

Result<std::vector<MessageRef>> read_message_row(ByteView key, ByteView value) {
  std::vector<MessageRef> messages;
  const auto read = visit_message_row(key, value, [&](const MessageView& message, ByteView) {
    messages.push_back(std::make_shared<Message>(message.copy()));
  });
  if (!read) return tl::unexpected(read.error());
  return messages;
}

std::string keep_messages(const KeptMessages& kept, ByteView value) {
  const std::string key = message_key(kept.row);
  auto messages = read_message_row(key, value);
  if (!messages) return std::string(value);
  std::erase_if(*messages, [&](const MessageRef& message) {
    return !std::binary_search(kept.messages.begin(), kept.messages.end(), message->id);
  });
  std::string fields;
  Writer writer(fields);
  for (const MessageRef& message : *messages) write_message(writer, *message);
  return seal_row(Table::messages, key, fields);
}

std::string block_key(std::uint64_t block) {
  std::string key;
  Writer(key).u64(block);
  return key;
}

TableRow retained_row(std::uint64_t block, const RetainedBits& bits) {
  std::string key = block_key(block);
  std::string value = seal_row(Table::retained, key, std::string(bits.begin(), bits.end()));
  return {Table::retained, std::move(key), std::move(value)};
}

Result<std::vector<MessageId>> read_retained_row(ByteView key, ByteView value) {
  const TRY(fields, open_row(Table::retained, key, value));
  Reader reader(*fields);
  std::vector<MessageId> ids;
  Reader key_fields(key);
  const std::uint64_t block = key_fields.u64();
  if (!key_fields.done() || block > UINT64_MAX / kRetainedBlockIds) reader.fail();
  for (std::uint64_t byte = 0; byte < sizeof(RetainedBits); ++byte)
    for (unsigned bits = reader.u8(); bits != 0; bits &= bits - 1)
      ids.push_back(static_cast<MessageId>(block * kRetainedBlockIds + byte * 8 +
                                           static_cast<unsigned>(std::countr_zero(bits))));
  if (!reader.done() || ids.empty()) return failure("the bitmap of retained messages is malformed");
  return ids;
}

TableRow tables_meta_row(const TablesMeta& at) {
  std::string fields;
  Writer writer(fields);
  writer.u64(at.position.term.counter);
  writer.u64(at.position.term.node);
  writer.u64(at.position.lsn);
  writer.u64(at.position.chain);
  writer.u64(number(at.next_message_id));
  for (const TermBegin& begin : at.terms) {
    writer.varint(begin.term.counter);
    writer.u64(begin.term.node);
    writer.varint(begin.first);
  }
  return {Table::meta, std::string(kStateKey), seal_row(Table::meta, kStateKey, fields)};
}

Result<TablesMeta> read_tables_meta(ByteView key, ByteView value) {
  const TRY(fields, open_row(Table::meta, key, value));
  Reader reader(*fields);
  TablesMeta at;
  at.position.term.counter = reader.u64();
  at.position.term.node = reader.u64();
  at.position.lsn = reader.u64();
  at.position.chain = reader.u64();
  at.next_message_id = static_cast<MessageId>(reader.u64());
  while (reader.ok() && !reader.done() && at.terms.size() < kTermsKept) {
    TermBegin begin;
    begin.term.counter = reader.varint();
    begin.term.node = reader.u64();
    begin.first = reader.varint();
    at.terms.push_back(begin);
  }
  if (!reader.done() || key != kStateKey) return failure("the position of the tables is malformed");
  return at;
}

}  // namespace tandemq
