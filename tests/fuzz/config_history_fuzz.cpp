// The bytes of a version and of edits, as a damaged store or a standby may bring them, and any
// content of a file, which must come back from its blocks unchanged.
#include "base/ensure.hpp"
#include "server/shared_config/config_history.hpp"
#include "server/shared_config/item_diff.hpp"
#include "server/shared_config/local_copies.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tandemq;
  const std::string input(reinterpret_cast<const char*>(data), size);
  ConfigHistory history =
      ConfigHistory(ConfigSnapshot()).with({{}, {{config_version_key(1), input}}});
  std::vector<ItemEdit> edits = decode_edits(input).value_or(std::vector<ItemEdit>());
  for (const char* const name : {"passwd", "acl", "1.cert", "accounts"})
    edits.push_back({name, make_content(input)});
  const ItemContent half = make_content(input.substr(size / 2));
  for (const ItemEdit& edit : edits)
    ENSURE(!diff_of(edit.name, half, edit.content).summary.empty(), "a change has a summary");
  history = history.with(history.append(edits, Instant{1}, {}, {}));
  ENSURE(*history.content("acl") == input, "a content comes back from its blocks");
  std::vector<LocalCopy> copies = {{"acl", "/acl", make_content(input), history.item("acl")->hash}};
  LocalCopies(input).review(copies, history);
  ENSURE(copies.front().state == LocalCopy::State::current,
         "equal content is current, whatever the base");
  return 0;
}
