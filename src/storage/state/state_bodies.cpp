// Evicts and restores message bodies. The newest bodies are evicted first, because queues deliver
// their oldest messages first.
#include "base/checksum.hpp"
#include "storage/state/rows.hpp"
#include "storage/state/state.hpp"

namespace tandemq {

std::uint64_t message_digest(const Message& message) {
  std::string bytes;
  Writer writer(bytes);
  write_message(writer, message);
  return checksum(bytes, kMessageDigest);
}

bool State::holds_same(const Message& message) const {
  return holds(message.id) && messages_->digest(message.id) == message_digest(message);
}

MessageRef State::body(MessageId id) const {
  const StoredMessage* const stored = messages_->find_unpacked(id);
  return stored != nullptr ? stored->body : nullptr;
}

void State::keep_bodies_within(std::uint64_t bytes_max) {
  while (body_bytes_ > bytes_max && !evictable_.empty()) {
    StoredMessage& stored = evictable_.back();
    evictable_.pop_back();
    if (stored.retained) continue;
    stored.digest = message_digest(*stored.body);
    stored.body.reset();
    body_bytes_ -= body_cost(stored);
    messages_->pack_if_idle(stored);
  }
}

void State::restore_body(const MessageRef& message) {
  StoredMessage* const found = messages_->unpack(message->id);
  if (found == nullptr || found->body) return;  // Removed, or requested twice.
  found->body = message;
  body_bytes_ += body_cost(*found);
  evictable_.push_front(*found);
}

}  // namespace tandemq
