#include "broker/telemetry/history.hpp"

#include "base/excerpt.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <utility>

namespace tandemq {
namespace {

constexpr unsigned kTextBits = 8;       // The bits for the size in a HistoryText.
constexpr std::size_t kTextShare = 16;  // The text bytes per event; many events share a text.

// Returns the LSN at or before `near` that has these low 32 bits.
Lsn whole_lsn(std::uint32_t low, Lsn near) {
  return near - (static_cast<std::uint32_t>(near) - low);
}

HistoryRow row_of(const HistoryEvent& event, Lsn lsn, std::string_view text) {
  HistoryRow row{event.at,     lsn,          event.kind, event.message,
                 event.number, event.detail, event.qos,  std::string(text)};
  if (event.is_sum) row.more = std::exchange(row.number, 0);
  return row;
}

}  // namespace

std::string_view name(HistoryKind kind) {
  // In the order of HistoryKind.
  constexpr std::string_view kNames[] = {
      "session opened", "session resumed", "CONNECT refused", "disconnected",      "session ended",
      "SUBSCRIBE",      "UNSUBSCRIBE",     "PUBLISH in",      "PUBACK/PUBREC out", "PUBREL in",
      "PUBLISH out",    "PUBREL out",      "PUBACK in",       "PUBREC in",         "PUBCOMP in",
      "acknowledged",   "queued",          "not queued",      "discarded",         "dropped",
      "duplicate",      "returned"};
  static_assert(std::size(kNames) == static_cast<std::size_t>(HistoryKind::returned) + 1);
  return kind <= HistoryKind::returned ? kNames[static_cast<std::size_t>(kind)] : "unknown";
}

History::History(std::size_t events_max)
    : mask_(std::bit_ceil(events_max) - 1),
      text_mask_((mask_ + 1) * kTextShare - 1),
      texts_(std::make_unique_for_overwrite<char[]>(text_mask_ + 1 + kTextMax)) {
  events_.reserve(mask_ + 1);
}

[[gnu::noinline]] void History::grow() {
  events_.emplace_back();
}

HistoryText History::put_text(std::string_view text) {
  const std::uint64_t at = texts_size_;
  const std::size_t size = std::min(text.size(), kTextMax);
  texts_size_ += size;
  // `text` may lie in `texts_`, and the data of an empty one may be null.
  if (size != 0) std::memmove(&texts_[at & text_mask_], text.data(), size);
  return static_cast<HistoryText>((at << kTextBits) | size);
}

std::uint64_t History::size() const {
  return std::min(appended_, mask_ + 1);
}

std::string_view History::last_topic(Instant since) const {
  if (empty()) return {};
  const HistoryEvent& event = events_[(appended_ - 1) & mask_];
  return event.at >= since && event.kind > HistoryKind::ended ? text_at(event.text) : "";
}

std::string_view History::text_at(HistoryText place) const {
  const std::uint64_t at = static_cast<std::uint64_t>(place) >> kTextBits;
  const std::size_t size = static_cast<std::uint64_t>(place) & kTextMax;
  if (texts_size_ - at > text_mask_ + 1) return {};  // The text has been overwritten.
  return {&texts_[at & text_mask_], size};
}

HistoryCursor History::walk(std::string client_id, SessionId session) const {
  return {std::move(client_id), session, appended_, size() == 0, Instant::never()};
}

std::vector<History::TopicRow> History::page_topic(std::uint64_t& before, std::string_view topic,
                                                   std::size_t visits) const {
  std::vector<TopicRow> rows;
  const std::uint64_t oldest = appended_ - size();
  before = std::min(before, appended_);
  for (; visits > 0 && before > oldest; --visits) {
    const HistoryEvent& event = events_[--before & mask_];
    const bool is_asked =
        event.kind == HistoryKind::publish_in || event.kind == HistoryKind::publish_out;
    if (is_asked && text_at(event.text) == topic.substr(0, kTextMax))
      rows.push_back({row_of(event, 0, excerpt(topic)), event.session});
  }
  if (before <= oldest) before = 0;
  return rows;
}

std::vector<History::TopicRow> History::page_published(std::uint64_t& before,
                                                       std::size_t visits) const {
  std::vector<TopicRow> rows;
  const std::uint64_t oldest = appended_ - size();
  before = std::min(before, appended_);
  for (; visits > 0 && before > oldest; --visits) {
    const HistoryEvent& event = events_[--before & mask_];
    const std::string_view topic = text_at(event.text);
    if (event.kind == HistoryKind::publish_in && !topic.empty() && topic.size() < kTextMax)
      rows.push_back({row_of(event, 0, topic), event.session});
  }
  if (before <= oldest) before = 0;
  return rows;
}

std::vector<HistoryRow> History::page(HistoryCursor& cursor, std::size_t visits,
                                      Lsn next_lsn) const {
  std::vector<HistoryRow> rows;
  const std::uint64_t oldest = appended_ - size();
  for (; visits > 0 && cursor.before > oldest; --visits) {
    const HistoryEvent& event = events_[--cursor.before & mask_];
    const std::string_view text = text_at(event.text);
    cursor.oldest = event.at;
    // These two kinds name the client, and all others its session.
    const bool names = event.kind == HistoryKind::ended || event.kind == HistoryKind::refused;
    if (names && text == std::string_view(cursor.client_id).substr(0, kTextMax)) {
      if (event.kind == HistoryKind::ended) cursor.session = event.session;
    } else if (names || event.session == SessionId::none || event.session != cursor.session) {
      continue;
    }
    rows.push_back(row_of(event, whole_lsn(event.lsn, next_lsn), names ? "" : text));
    if (event.kind == HistoryKind::opened) cursor.session = SessionId::none;
  }
  cursor.done = cursor.before <= oldest;
  return rows;
}

}  // namespace tandemq
