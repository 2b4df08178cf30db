#include "server/shared_config/rollback_request.hpp"

#include "base/checksum.hpp"
#include "base/wire.hpp"

#include <utility>

namespace tandemq {

std::string encode_rollback(const RollbackRequest& request) {
  std::string bytes;
  Writer writer(bytes);
  writer.u64(request.version);
  writer.u64(request.stamp);
  writer.u8(request.force ? 1 : 0);
  writer.varint_bytes(request.author);
  return bytes;
}

Result<RollbackRequest> decode_rollback(std::string_view bytes) {
  Reader reader(bytes);
  RollbackRequest request{reader.u64(), reader.u64(), reader.u8() != 0,
                          std::string(reader.varint_bytes())};
  if (!reader.done()) return failure("The request is damaged.");
  return request;
}

std::uint64_t rollback_stamp(const ConfigHistory& history) {
  std::uint64_t stamp = 0;
  if (const ConfigVersion* const newest = history.newest())
    for (const auto& [name, item] : newest->items)
      if (name != kAccountsItem) stamp = checksum(name + item.hash, stamp);
  return stamp;
}

Result<std::vector<ItemEdit>> edits_restoring(const ConfigVersion& version,
                                              const ConfigHistory& history) {
  TRY(items, history.contents(version));
  for (const auto& [name, content] : item_settings(Config()))
    if (history.item(name) != nullptr) items->emplace(name, content);
  std::vector<ItemEdit> edits;
  for (const auto& [name, content] : *items)
    if (name != kAccountsItem) edits.push_back({name, content});
  return edits;
}

Result<std::vector<ItemEdit>> rollback_edits(const RollbackRequest& request,
                                             const ConfigHistory& history) {
  const ConfigVersion* const version = history.find(request.version);
  if (version == nullptr) return failure("There is no version {}.", request.version);
  auto edits = edits_restoring(*version, history);
  if (edits) edits = history.effective(std::move(*edits));
  if (edits && !edits->empty() && rollback_stamp(history) != request.stamp)
    return failure("The configuration has changed since it was requested.");
  return edits;
}

}  // namespace tandemq
