#include "storage/timeline/entry.hpp"

#include "base/excerpt.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <array>

namespace tandemq::timeline {
namespace {

constexpr auto kKindNames = std::to_array<std::string_view>(
    {"role", "outage", "problem", "resolved", "alert", "change", "connected", "disconnected",
     "refused", "denied", "dropped", "missing", "sample"});
static_assert(kKindNames.size() == static_cast<std::size_t>(Kind::count));

constexpr std::array kEncodedStrings = {&Entry::node, &Entry::subject, &Entry::topic,
                                        &Entry::code, &Entry::text,    &Entry::data};
constexpr std::size_t kUsualEntryBytes = 150;  // Encoded; enough for the events of most clients.
constexpr Instant kEndOfYear9999{253'402'300'799'999};

}  // namespace

std::string_view name(Kind kind) {
  return kind < Kind::count ? kKindNames[static_cast<std::size_t>(kind)] : "unknown";
}

std::optional<Kind> kind_of(std::string_view name) {
  const auto found = std::ranges::find(kKindNames, name);
  if (found == kKindNames.end()) return std::nullopt;
  return static_cast<Kind>(found - kKindNames.begin());
}

bool is_about_client(Kind kind) {
  return kind >= Kind::connected && kind <= Kind::missing;
}

void shorten(Entry& entry) {
  // Swapping frees the long buffer, which an assignment may keep.
  for (std::string* field : {&entry.node, &entry.subject, &entry.topic, &entry.code})
    if (field->size() > kExcerptMax) excerpt(*field).swap(*field);
  if (entry.text.size() > kEntryTextMax) excerpt(entry.text, kEntryTextMax).swap(entry.text);
  if (entry.data.size() > kEntryDataMax) std::string().swap(entry.data);
}

Instant end_of(const Entry& entry) {
  return std::max(entry.at, entry.last);
}

void write_time(Writer& writer, Instant time) {
  writer.varint(
      static_cast<std::uint64_t>(std::clamp<std::int64_t>(time.ms, 0, kEndOfYear9999.ms)));
}

Instant read_time(Reader& reader) {
  const Instant time{static_cast<std::int64_t>(reader.varint())};
  if (time < Instant{} || time > kEndOfYear9999) reader.fail();
  return reader.ok() ? time : Instant{};
}

std::string encode_entry(const Entry& entry) {
  std::string bytes;
  bytes.reserve(kUsualEntryBytes);
  Writer writer(bytes);
  writer.u8(static_cast<std::uint8_t>(entry.kind));
  write_time(writer, entry.at);
  write_time(writer, entry.last);
  writer.varint(entry.count);
  for (const auto field : kEncodedStrings) writer.varint_bytes(entry.*field);
  return bytes;
}

std::optional<Entry> decode_entry(ByteView bytes) {
  Reader reader(bytes);
  Entry entry;
  entry.kind = static_cast<Kind>(reader.u8());
  entry.at = read_time(reader);
  entry.last = read_time(reader);
  entry.count = reader.varint();
  for (const auto field : kEncodedStrings) entry.*field = reader.varint_bytes();
  if (!reader.ok() || entry.kind >= Kind::count) return std::nullopt;
  return entry;
}

bool is_selected(Kind kind, const Query& query) {
  if (query.kinds.empty()) return kind != Kind::sample;
  return std::ranges::find(query.kinds, kind) != query.kinds.end();
}

bool is_selected(const Entry& entry, const Query& query) {
  if (!is_selected(entry.kind, query)) return false;
  if (entry.at > query.until || end_of(entry) < query.since) return false;
  if (query.code && entry.code != *query.code) return false;
  if (query.subject && entry.subject != excerpt(*query.subject)) return false;
  if (!query.topic || tandemq::matches(*query.topic, entry.topic)) return true;
  return query.topic->size() > kExcerptMax && entry.topic == excerpt(*query.topic);
}

}  // namespace tandemq::timeline
