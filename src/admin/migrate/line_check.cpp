#include "admin/migrate/line_check.hpp"

#include "access/lines.hpp"

namespace tandemq {

Result<void> LineCheck::add(const Line& line) {
  return std::visit([this](const auto& kind) { return check_line(kind); }, line);
}

Result<LineCheck::Queue*> LineCheck::queue_of(std::string_view client) {
  const auto found = queues_.find(client);
  if (found != queues_.end()) return &found->second;
  return failure("The client {} has no session line before this one.", in_quotes(client));
}

Result<void> LineCheck::find(MessageId id) const {
  if (messages_.contains(id)) return {};
  return failure("The message {} has no line before this one.", number(id));
}

Result<void> LineCheck::check_line(const HeaderLine&) {
  messages_.clear();
  return {};
}

Result<void> LineCheck::check_line(const SessionLine& line) {
  if (line.expiry_s == 0)
    return failure("The session of {} ends with its connection.", in_quotes(line.client));
  if (queues_.try_emplace(line.client).second) return {};
  return failure("The client {} has two session lines.", in_quotes(line.client));
}

Result<void> LineCheck::check_line(const SubscriptionLine& line) {
  return queue_of(line.client).map([](const Queue*) {});
}

Result<void> LineCheck::check_line(const MessageLine& line) {
  if (messages_.insert(line.message->id).second) return {};
  return failure("The message {} has two lines.", number(line.message->id));
}

Result<void> LineCheck::check_line(const QueuedLine& line) {
  const TRY(queue, queue_of(line.client));
  if (!line.released) {
    if (auto found = find(line.message); !found) return found;
  }
  if (line.packet_id == 0) {
    (*queue)->has_queued = true;
    return {};
  }
  if ((*queue)->has_queued) return failure("In-flight messages must precede queued ones.");
  if ((*queue)->packet_ids.insert(line.packet_id).second) return {};
  return failure("The client {} has a delivery with this packet id already.",
                 in_quotes(line.client));
}

Result<void> LineCheck::check_line(const RetainedLine& line) {
  return find(line.message);
}

Result<void> LineCheck::check_line(const WillLine&) {
  return {};
}

}  // namespace tandemq
