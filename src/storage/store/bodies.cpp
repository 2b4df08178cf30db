#include "storage/store/bodies.hpp"

#include "base/fmt.hpp"
#include "storage/store/damage_report.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kNeighbourIds = 256;  // A row has at most this many messages.

// Returns the messages of the row that would hold `id`.
Result<std::vector<MessageRef>> read_row_of(const Store& store, MessageId id) {
  const Result<TableRow> row = store.find(Table::messages, message_key(id));
  if (!row) return tl::unexpected(row.error());
  if (row->key.empty()) return std::vector<MessageRef>();
  auto messages = read_message_row(row->key, row->value);
  if (messages) return messages;
  const std::string why =
      fmt::format("the row of message {} is damaged: {}", number(id), messages.error().text);
  store.damage().report_permanent(why);
  return failure(why);
}

// Returns the requested ids that follow `first` in the same unreadable range. A failing disk may
// take seconds for each attempt, so this is a binary search.
std::vector<MessageId> unreadable_after(const Store& store, MessageId first,
                                        const std::set<MessageId>& requested) {
  const auto end = static_cast<MessageId>(number(first) + kNeighbourIds);
  std::vector<MessageId> ids(requested.upper_bound(first), requested.lower_bound(end));
  const auto fails = [&store](MessageId id) { return !read_row_of(store, id); };
  ids.erase(std::partition_point(ids.begin(), ids.end(), fails), ids.end());
  return ids;
}

}  // namespace

BodiesRead read_bodies(const Store& store, const std::vector<MessageId>& ids,
                       std::uint64_t request) {
  BodiesRead read;
  read.request = request;
  std::vector<MessageRef> row;    // The last row read; adjacent ids are usually requested together.
  std::set<MessageId> requested;  // Filled at the first failure.
  std::set<MessageId> unreadable;
  for (const MessageId id : ids) {
    const auto find = [&] {
      const auto found =
          std::lower_bound(row.begin(), row.end(), id,
                           [](const MessageRef& one, MessageId of) { return one->id < of; });
      return found != row.end() && (*found)->id == id ? *found : nullptr;
    };
    if (!find() && !unreadable.contains(id)) {
      if (auto next = read_row_of(store, id)) {
        row = std::move(*next);
      } else {
        read.error = next.error().text;
        if (requested.empty()) requested.insert(ids.begin(), ids.end());
        unreadable.insert(id);
        for (const MessageId neighbour : unreadable_after(store, id, requested))
          unreadable.insert(neighbour);
      }
    }
    if (MessageRef body = find()) {
      read.bodies.push_back(std::move(body));
      continue;
    }
    read.failed.push_back(id);
    if (!unreadable.contains(id)) read.absent.push_back(id);
  }
  return read;
}

}  // namespace tandemq
