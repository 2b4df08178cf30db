#include "admin/migrate/export.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace tandemq {
namespace {

using Stage = ExportCursor::Stage;

constexpr std::size_t kPageLines = 1'000;
constexpr std::size_t kPageVisits = 10'000;  // Includes empty session slots.
// The size of the messages that the lines refer to.
constexpr std::uint64_t kPageBytes = 1'000'000;

MessageId message_named_by(const Line& line) {
  if (const auto* queued = std::get_if<QueuedLine>(&line)) return queued->message;
  if (const auto* retained = std::get_if<RetainedLine>(&line)) return retained->message;
  return MessageId::none;
}

class Page {
 public:
  Page(const State& state, const ExportScope& scope, ExportCursor& cursor)
      : state_(state), scope_(scope), cursor_(cursor) {}

  std::vector<ExportedLine> fill();

 private:
  [[nodiscard]] bool has_room() const {
    return lines_.size() < kPageLines && bytes_ < kPageBytes && visits_ < kPageVisits;
  }
  void put(Line line, MessageRef message = nullptr, std::size_t size = 0) {
    lines_.push_back({std::move(line), std::move(message)});
    bytes_ += size;
  }
  void fill_stage();
  void add_next_session();
  void add_session(const Session& session);
  void add_filters(const Session& session);
  void add_deliveries(const Session& session);
  void add_delivery(const Session& session, const Delivery& delivery);
  void add_retained();
  void add_wills();

  const State& state_;
  const ExportScope& scope_;
  ExportCursor& cursor_;
  std::vector<ExportedLine> lines_;
  std::uint64_t bytes_ = 0;
  std::size_t visits_ = 0;
};

std::vector<ExportedLine> Page::fill() {
  if (cursor_.stage == Stage::sessions && !scope_.sessions) cursor_.stage = Stage::retained;
  while (cursor_.stage != Stage::done && has_room()) fill_stage();
  return std::move(lines_);
}

void Page::fill_stage() {
  const bool all = scope_.client.empty();
  switch (cursor_.stage) {
    case Stage::sessions:
      add_next_session();
      if (cursor_.slot >= state_.session_slots())
        cursor_.stage = scope_.retained && all ? Stage::retained : Stage::wills;
      break;
    case Stage::retained:
      add_retained();
      if (cursor_.topic.done) cursor_.stage = scope_.sessions ? Stage::wills : Stage::done;
      break;
    case Stage::wills:
      add_wills();
      break;
    case Stage::done:
      break;
  }
}

void Page::add_next_session() {
  if (!scope_.client.empty()) {
    const Session* session = state_.find_session(scope_.client);
    cursor_.slot = session == nullptr ? static_cast<std::uint32_t>(state_.session_slots())
                                      : index(session->id);
  }
  ++visits_;
  const Session* session = state_.session(static_cast<SessionId>(cursor_.slot));
  if (session != nullptr && session->persistent) {
    const bool begun =
        cursor_.client == session->client_id && cursor_.opened_at == session->opened_at;
    if (!begun) add_session(*session);
    if (!cursor_.has_filters) add_filters(*session);
    if (cursor_.has_filters) add_deliveries(*session);
    if (!has_room()) return;  // The session may have more lines.
  }
  cursor_.client.clear();
  ++cursor_.slot;
  if (!scope_.client.empty()) cursor_.slot = static_cast<std::uint32_t>(state_.session_slots());
}

void Page::add_session(const Session& session) {
  cursor_.client = session.client_id;
  cursor_.opened_at = session.opened_at;
  cursor_.has_filters = cursor_.has_queued = false;
  cursor_.sequence = 0;
  cursor_.after.clear();
  SessionLine line{session.client_id, session.user_name,    session.expiry_s,
                   session.opened_at, session.suspended_at, {}};
  for (const IncomingPublish& one : session.incoming) {
    line.incoming.push_back(one.packet_id);
    if (one.digest != kNoDigest) line.digests[one.packet_id] = one.digest;
  }
  put(std::move(line));
}

void Page::add_filters(const Session& session) {
  auto filter = session.filters.upper_bound(cursor_.after);
  for (; filter != session.filters.end() && has_room(); ++filter) {
    const Subscription* subscription = state_.subscriptions().find(*filter, session.id);
    SubscriptionLine line{session.client_id, *filter, subscription->options,
                          subscription->identifier};
    if (const std::string* from = state_.retained_from(session.id, *filter))
      line.retained_from = *from;
    put(std::move(line));
    cursor_.after = *filter;
  }
  cursor_.has_filters = filter == session.filters.end();
  if (cursor_.has_filters) cursor_.after.clear();
}

void Page::add_deliveries(const Session& session) {
  const Outgoing& outgoing = session.outgoing;
  for (std::size_t i = outgoing.first_from(cursor_.sequence); i < outgoing.size() && has_room();
       ++i) {
    const Delivery delivery = outgoing[i];
    add_delivery(session, delivery);
    cursor_.sequence = delivery.sequence + 1;
  }
}

void Page::add_delivery(const Session& session, const Delivery& delivery) {
  cursor_.has_queued = cursor_.has_queued || delivery.phase == DeliveryPhase::queued;
  QueuedLine line;
  line.client = session.client_id;
  line.message = delivery.message_id();
  line.qos = delivery.qos;
  line.retain = delivery.retain;
  line.released = delivery.phase == DeliveryPhase::released;
  if (line.released && cursor_.has_queued) return;  // The subscriber has the message.
  if (!cursor_.has_queued) line.packet_id = delivery.packet_id;
  if (delivery.subscription_ids) line.identifiers = *delivery.subscription_ids;
  line.share = delivery.share;
  const std::size_t size = line.released ? 0 : delivery.size();
  put(std::move(line), delivery.message(), size);
}

void Page::add_retained() {
  std::vector<TopicTree::Found> found;
  state_.retained_topics().walk(cursor_.topic, kPageLines / 10, found);
  visits_ += kPageLines / 10;
  for (const TopicTree::Found& topic : found) {
    const MessageRef& message = state_.retained(topic.value);
    put(RetainedLine{message->id}, message, message->size());
  }
}

void Page::add_wills() {
  const auto& wills = state_.wills();
  const bool one = !scope_.client.empty();
  auto will = one ? wills.find(scope_.client) : wills.upper_bound(cursor_.after);
  for (; will != wills.end() && has_room(); ++will) {
    put(WillLine{will->second.will, will->second.at}, nullptr, will->second.will.message->size());
    cursor_.after = will->first;
    if (one) break;
  }
  if (one || will == wills.end()) cursor_.stage = Stage::done;
}

}  // namespace

std::vector<ExportedLine> export_page(const State& state, const ExportScope& scope,
                                      ExportCursor& cursor) {
  return Page(state, scope, cursor).fill();
}

std::vector<MessageId> ExportText::missing_bodies(const std::vector<ExportedLine>& page) const {
  std::vector<MessageId> ids;
  for (const ExportedLine& exported : page) {
    const MessageId id = message_named_by(exported.line);
    if (id != MessageId::none && !exported.message && !written_.contains(id)) ids.push_back(id);
  }
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

std::vector<Line> ExportText::lines(std::vector<ExportedLine> page,
                                    const std::vector<MessageRef>& bodies) {
  std::unordered_map<MessageId, MessageRef> read;
  for (const MessageRef& body : bodies) read.emplace(body->id, body);
  std::vector<Line> out;
  for (ExportedLine& exported : page) {
    const MessageId id = message_named_by(exported.line);
    if (id != MessageId::none && !written_.contains(id)) {
      if (!exported.message) exported.message = read[id];
      if (!exported.message) {
        ++left_out_;
        continue;
      }
      out.emplace_back(MessageLine{exported.message});
      written_.insert(id);
    }
    out.push_back(std::move(exported.line));
  }
  return out;
}

}  // namespace tandemq
