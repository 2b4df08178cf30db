// MessageTable: the messages of the log, by id. It consists of 256 hash tables, and neighbouring
// ids share one. When one of them grows, only its own messages are moved, so no client waits for a
// million of them. Part of State: changed by State alone.
#pragma once

#include "session/stored_message.hpp"

#include <array>
#include <cstddef>
#include <unordered_map>

namespace tandemq {

class MessageTable {
 public:
  // Null if it is gone. Stays where it is.
  [[nodiscard]] StoredMessage* find(MessageId id) {
    Part& part = part_of(id);
    const auto found = part.find(id);
    return found == part.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const StoredMessage* find(MessageId id) const {
    return const_cast<MessageTable*>(this)->find(id);
  }
  [[nodiscard]] std::size_t size() const { return size_; }

  StoredMessage& add(MessageId id) {
    const auto [place, is_new] = part_of(id).try_emplace(id);
    if (is_new) ++size_;
    return place->second;
  }
  void erase(MessageId id) { size_ -= part_of(id).erase(id); }

  template <class Visit>
  void for_each(Visit visit) {
    for (Part& part : parts_)
      for (auto& [id, stored] : part) visit(stored);
  }
  template <class Visit>
  void for_each(Visit visit) const {
    for (const Part& part : parts_)
      for (const auto& [id, stored] : part) visit(stored);
  }

 private:
  using Part = std::unordered_map<MessageId, StoredMessage>;
  static constexpr std::size_t kParts = 256;
  static constexpr std::uint64_t kNeighbours = 1'024;  // Ids that share a part.

  Part& part_of(MessageId id) { return parts_[number(id) / kNeighbours % kParts]; }

  std::array<Part, kParts> parts_;
  std::size_t size_ = 0;
};

}  // namespace tandemq
