#include "storage/state/summary_rows.hpp"

#include "base/checksum.hpp"
#include "storage/journal/wire_fields.hpp"
#include "storage/state/rows.hpp"
#include "storage/state/tables.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Table kSummaries = Table::count;  // Seeds the checksum, unlike that of any table.
constexpr std::size_t kSummaryBytesMin = 11;

}  // namespace

PackedMessage packed_message(const MessageView& message, ByteView bytes) {
  return {message.id, message.expires_at, checksum(bytes, kMessageDigest),
          static_cast<std::uint32_t>(message.size()), 0};
}

std::string summarise_message_row(ByteView key, ByteView value) {
  std::string fields;
  Writer writer(fields);
  std::uint64_t previous = Reader(key).u64();
  bool usable = true;
  const auto read = visit_message_row(key, value, [&](const MessageView& message, ByteView bytes) {
    usable = usable && is_usable_topic(message.topic);
    const PackedMessage packed = packed_message(message, bytes);
    writer.varint(number(packed.id) - std::exchange(previous, number(packed.id)));
    write_instant(writer, packed.expires_at);
    writer.varint(packed.size);
    writer.u64(packed.digest);
  });
  return read && usable ? seal_row(kSummaries, key, fields) : std::string();
}

Result<std::vector<PackedMessage>> read_summary_row(ByteView key, ByteView value) {
  const TRY(opened, open_row(kSummaries, key, value));
  std::vector<PackedMessage> messages;
  messages.reserve(opened->size() / kSummaryBytesMin);
  Reader fields(*opened);
  for (std::uint64_t id = Reader(key).u64(); fields.size() > 0;) {
    const std::uint64_t previous = id;
    id += fields.varint();
    if (id < previous || (id == previous && !messages.empty())) fields.fail();
    PackedMessage& message = messages.emplace_back();
    message.id = static_cast<MessageId>(id);
    message.expires_at = read_instant(fields);
    message.size = read_u32(fields);
    message.digest = fields.u64();
  }
  if (!fields.ok() || messages.empty()) return failure("the fields are inconsistent");
  return messages;
}

}  // namespace tandemq
