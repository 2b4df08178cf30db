#include "settings/rollback_request.hpp"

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

Result<std::vector<ItemEdit>> rollback_edits(const RollbackRequest& request,
                                             const ConfigHistory& history) {
  const ConfigVersion* const version = history.find(request.version);
  if (version == nullptr) return failure("There is no version {}.", request.version);
  const auto items = history.contents(*version);
  if (!items) return tl::unexpected(items.error());
  std::vector<ItemEdit> all;
  for (const auto& [name, content] : *items)
    if (name != kAccountsItem) all.push_back({name, content});
  auto edits = history.effective(std::move(all));
  if (edits && !edits->empty() && history.stamp() != request.stamp)
    return failure("The configuration has changed since it was requested.");
  return edits;
}

}  // namespace tandemq
