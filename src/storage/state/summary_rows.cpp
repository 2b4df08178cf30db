#include "storage/state/summary_rows.hpp"

#include "base/checksum.hpp"
#include "storage/journal/wire_fields.hpp"
#include "storage/state/rows.hpp"
#include "storage/state/tables.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr Table kSummaries = Table::count;  // Seeds the checksum, unlike that of any table.

}  // namespace

PackedMessage packed_message(const MessageView& message, ByteView bytes) {
  return {message.id, message.expires_at, checksum(bytes, kMessageDigest),
          static_cast<std::uint32_t>(message.size()), 0};
}

std::string summarise_message_row(ByteView key, ByteView value) {
  std::vector<PackedMessage> messages;
  messages.reserve(kRowMessagesMax);
  bool usable = true;
  const auto read = visit_message_row(key, value, [&](const MessageView& message, ByteView bytes) {
    usable = usable && is_usable_topic(message.topic);
    messages.push_back(packed_message(message, bytes));
  });
  if (!read || !usable || messages.empty()) return {};
  std::string fields;
  Writer writer(fields);
  MessageRow(messages).write(writer);
  return seal_row(kSummaries, key, fields);
}

Result<MessageRow> read_summary_row(ByteView key, ByteView value) {
  const TRY(opened, open_row(kSummaries, key, value));
  Reader fields(*opened);
  std::optional<MessageRow> row = MessageRow::read(fields);
  if (!row || !fields.done() || number(row->id(0)) < Reader(key).u64())
    return failure("the fields are inconsistent");
  return std::move(*row);
}

}  // namespace tandemq
