#include "journal/acknowledgements.hpp"

#include <variant>

namespace tandemq {
namespace {

template <class... Kinds>
bool is_one_of(const Mutation& mutation) {
  return (std::holds_alternative<Kinds>(mutation) || ...);
}

}  // namespace

bool stores_will(const OpenedRecord& record, std::size_t index) {
  const auto* const stored = std::get_if<MessageStored>(&record.mutations[index]);
  if (stored == nullptr) return false;
  // Full queues make room for the will first.
  while (index > 0 && is_one_of<Discarded>(record.mutations[index - 1])) --index;
  const auto* const cleared =
      index == 0 ? nullptr : std::get_if<WillCleared>(&record.mutations[index - 1]);
  return cleared != nullptr && cleared->client_id == stored->message->publisher;
}

// Queued and RetainedSet depend on their message. A QoS 1 delivery may be repeated, so its
// Acknowledged does not count, but Sent may begin a QoS 2 delivery. A deletion looks the same as an
// expiry, and removes no message that anybody waits for.
bool acknowledges(const OpenedRecord& record) {
  for (std::size_t index = 0; index < record.mutations.size(); ++index) {
    const bool is_routine =
        is_one_of<TermStart, SessionResumed, SessionSuspended, SessionEnded, Queued, Acknowledged,
                  Discarded, RetainedSet, RetainedCleared, RetainedProgress, WillSet, WillScheduled,
                  WillCleared, SparkplugNoted>(record.mutations[index]);
    if (!is_routine && !stores_will(record, index)) return true;
  }
  return false;
}

}  // namespace tandemq
