// Retained messages: their index by topic, and their rows. A topic has no row of its own. The rows
// of Table::retained have a bit for each retained message, which is set when the message is
// written. So a message that is replaced between two collections leaves no mark.
#include "storage/state/state.hpp"

#include <utility>

namespace tandemq {

MessageRef State::find_retained(std::string_view topic) const {
  const auto slot = retained_topics_.find(topic);
  return slot ? retained(*slot) : nullptr;
}

void State::apply_to(const RetainedSet& m) {
  set_retained(refer(m.message));
}

void State::apply_to(const RetainedCleared& m) {
  if (const auto slot = retained_topics_.erase(m.topic)) forget_retained(*slot);
}

void State::set_retained(StoredMessage& stored) {
  std::uint32_t slot = static_cast<std::uint32_t>(retained_.size());
  if (free_retained_.empty()) {
    retained_.emplace_back();
  } else {
    slot = free_retained_.back();
    free_retained_.pop_back();
  }
  retained_bytes_ += stored.size;
  const auto before = retained_topics_.set(stored.body->topic, slot);
  retained_[slot] = &stored;
  if (before) forget_retained(*before);
  stored.retained = true;  // Set last, because the replaced message may be this same one.
  mark_retained(stored);
}

void State::forget_retained(std::uint32_t slot) {
  StoredMessage& stored = *std::exchange(retained_[slot], nullptr);
  retained_bytes_ -= stored.size;
  free_retained_.push_back(slot);
  stored.retained = false;
  mark_retained(stored);
  // Deliveries may still refer to the message, but its body may now be evicted.
  if (stored.has_row && !stored.is_linked()) evictable_.push_back(stored);
  forget(stored);
}

void State::mark_retained(const StoredMessage& stored) {
  if (!stored.has_row) {
    stored.retained ? ++marks_.unwritten_retained : --marks_.unwritten_retained;
    return;
  }
  const std::uint64_t block = number(stored.id) / kRetainedBlockIds;
  const std::uint64_t place = number(stored.id) % kRetainedBlockIds;
  std::uint8_t& byte = retained_blocks_[block][place / 8];
  const unsigned bit = 1U << (place % 8);
  byte = static_cast<std::uint8_t>(stored.retained ? byte | bit : byte & ~bit);
  marks_.retained.insert(block);
}

void State::collect_retained(TableChanges& changes) {
  for (const std::uint64_t block : std::exchange(marks_.retained, {})) {
    const auto found = retained_blocks_.find(block);
    if (found->second == RetainedBits{}) {
      changes.deletes.push_back({Table::retained, block_key(block)});
      retained_blocks_.erase(found);
    } else {
      changes.puts.push_back(retained_row(block, found->second));
    }
  }
}

// In a damaged store, only some of the row's messages may exist.
Result<void> State::restore_retained(ByteView key, ByteView value) {
  const TRY(ids, read_retained_row(key, value));
  std::size_t lost = 0;
  std::string why;
  for (const MessageId id : *ids) {
    const Result<void> restored = restore_retained(id);
    if (restored) continue;
    why = restored.error().text;
    ++lost;
  }
  if (lost == 0) {
    marks_.retained.erase(number(ids->front()) / kRetainedBlockIds);
    return {};
  }
  return failure("{} of its {} retained messages are lost: {}", lost, ids->size(), why);
}

Result<void> State::restore_retained(MessageId id) {
  const auto refuse = [id](const char* why) { return failure("message {}{}", number(id), why); };
  const StoredMessage* const found = messages_->find_unpacked(id);
  if (found == nullptr || !found->body) return refuse(" is missing");
  if (found->body->topic.empty()) return refuse(" has no topic");
  if (retained_topics_.find(found->body->topic)) return refuse(" has the topic of another one");
  set_retained(refer(id));
  return {};
}

}  // namespace tandemq
