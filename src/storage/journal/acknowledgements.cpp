#include "storage/journal/acknowledgements.hpp"

#include "storage/journal/config_entries.hpp"

#include <algorithm>
#include <variant>

namespace tandemq {
namespace {

template <class... Kinds>
bool is_one_of(const Mutation& mutation) {
  return (std::holds_alternative<Kinds>(mutation) || ...);
}

}  // namespace

// Queued and RetainedSet depend on their message. A QoS 1 delivery may be repeated, so its
// Acknowledged does not count, but Sent may begin a QoS 2 delivery. A deletion looks the same as an
// expiry, and removes no message that anybody waits for.
bool acknowledges(const OpenedRecord& record) {
  return !std::ranges::all_of(record.mutations, [](const Mutation& mutation) {
    if (const auto* stored = std::get_if<MessageStored>(&mutation))
      return stored->message->is_will();
    if (const auto* put = std::get_if<ConfigPut>(&mutation))
      return entry_group_of(put->key) != EntryGroup::config ||
             put->key == config_note_key(ConfigNote::provider_keys);
    return is_one_of<TermStart, SessionResumed, SessionSuspended, SessionEnded, Queued,
                     Acknowledged, Discarded, RetainedSet, RetainedCleared, RetainedProgress,
                     WillSet, WillScheduled, WillCleared, SparkplugNoted>(mutation);
  });
}

}  // namespace tandemq
