#include "broker/telemetry/connection_history.hpp"

#include <iterator>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kHeaderBytes = 11;  // The size of an event without its text.

std::size_t first_size(ByteView events) {
  return kHeaderBytes + static_cast<unsigned char>(events[kHeaderBytes - 1]);
}

}  // namespace

ConnectionHistory::Client& ConnectionHistory::obtain(std::string_view client_id) {
  const std::string_view key = client_id.substr(0, History::kTextMax);
  auto found = clients_.find(std::string(key));
  if (found == clients_.end()) {
    if (clients_.size() >= kClientsMax) {
      const std::string quietest = *by_change_.front().id;
      unlist(by_change_.front());
      clients_.erase(quietest);
    }
    found = clients_.try_emplace(std::string(key)).first;
    found->second.id = &found->first;
  } else {
    unlist(found->second);
  }
  by_change_.push_back(found->second);
  if (unshared_ == nullptr) unshared_ = &found->second;
  return found->second;
}

void ConnectionHistory::unlist(Client& client) {
  if (unshared_ == &client) pass_unshared();
  by_change_.erase(by_change_.iterator_to(client));
}

void ConnectionHistory::pass_unshared() {
  const auto next = std::next(by_change_.iterator_to(*unshared_));
  unshared_ = next == by_change_.end() ? nullptr : &*next;
}

void ConnectionHistory::add(std::string_view client_id, Instant at, HistoryKind kind,
                            std::uint8_t detail, std::string_view text) {
  std::string& events = obtain(client_id).events;
  const std::string_view kept = text.substr(0, kTextMax);
  const std::size_t size = kHeaderBytes + kept.size();
  std::size_t gone = 0;
  while (events.size() - gone + size > kBytesMax) gone += first_size(ByteView(events).substr(gone));
  events.erase(0, gone);
  Writer writer(events);
  writer.u64(static_cast<std::uint64_t>(at.ms));
  writer.u8(static_cast<std::uint8_t>(kind));
  writer.u8(detail);
  writer.u8(static_cast<std::uint8_t>(kept.size()));
  writer.bytes(kept);
}

std::vector<HistoryRow> ConnectionHistory::of(std::string_view client_id) const {
  std::vector<HistoryRow> rows;
  const auto found = clients_.find(std::string(client_id.substr(0, History::kTextMax)));
  if (found == clients_.end()) return rows;
  Reader reader(found->second.events);
  while (reader.size() > 0) {
    HistoryRow row;
    row.at.ms = static_cast<std::int64_t>(reader.u64());
    row.kind = static_cast<HistoryKind>(reader.u8());
    row.detail = reader.u8();
    row.text = reader.bytes(reader.u8());
    if (!reader.ok()) break;  // A standby may have been sent malformed data.
    rows.push_back(std::move(row));
  }
  return rows;
}

std::vector<std::string> ConnectionHistory::client_ids() const {
  std::vector<std::string> ids;
  ids.reserve(clients_.size());
  for (const auto& [id, client] : clients_) ids.push_back(id);
  return ids;
}

std::string ConnectionHistory::take_unshared(std::size_t bytes_max) {
  std::string bytes;
  Writer writer(bytes);
  for (; unshared_ != nullptr && bytes.size() < bytes_max; pass_unshared()) {
    writer.varint_bytes(*unshared_->id);
    writer.varint_bytes(unshared_->events);
  }
  return bytes;
}

void ConnectionHistory::apply_shared(ByteView clients) {
  Reader reader(clients);
  while (reader.size() > 0) {
    const ByteView client_id = reader.varint_bytes();
    const ByteView events = reader.varint_bytes();
    if (!reader.ok()) return;
    Client& client = obtain(client_id);
    client.events.clear();
    // Keeps only whole events, because add() walks over them.
    for (ByteView rest = events.substr(0, kBytesMax);
         rest.size() >= kHeaderBytes && rest.size() >= first_size(rest);
         rest.remove_prefix(first_size(rest)))
      client.events.append(rest.substr(0, first_size(rest)));
  }
}

}  // namespace tandemq
