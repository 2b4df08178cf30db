#include "access/lines.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <unordered_map>

namespace tandemq {
namespace {

// Returns the offsets of the nearest line that both texts have, or else their sizes.
std::array<std::size_t, 2> find_common_line(const std::array<std::string_view, 2>& texts) {
  std::array<std::string_view, 2> rests = texts;
  std::unordered_map<std::string_view, std::array<std::optional<std::size_t>, 2>> seen;
  for (std::size_t side = 0; !rests[0].empty() || !rests[1].empty(); side = 1 - side) {
    if (rests[side].empty()) continue;
    const std::size_t offset = texts[side].size() - rests[side].size();
    auto& offsets = seen[take_until(rests[side], '\n')];
    if (!offsets[side]) offsets[side] = offset;
    if (offsets[1 - side]) return {*offsets[0], *offsets[1]};
  }
  return {texts[0].size(), texts[1].size()};
}

// Moves the lines in the first `size` bytes of `rest` to `lines`, and skips the line after them.
void take_changed_lines(std::string_view& rest, std::size_t size,
                        std::vector<std::string_view>& lines) {
  for (LinesView changed(rest.substr(0, size)); changed.next();) lines.push_back(changed.line());
  rest.remove_prefix(size);
  take_until(rest, '\n');
}

}  // namespace

bool LinesView::next() {
  while (!rest_.empty()) {
    line_ = trim(take_until(rest_, '\n'));
    ++number_;
    if (!line_.empty() && line_.front() != '#') return true;
  }
  return false;
}

LineChangesView changed_lines(std::string_view before, std::string_view after) {
  LineChangesView changes;
  while (!before.empty() || !after.empty()) {
    const std::size_t same = before.substr(0, common_prefix_size(before, after)).rfind('\n') + 1;
    before.remove_prefix(same);
    after.remove_prefix(same);
    const auto [removed_size, added_size] = find_common_line({before, after});
    take_changed_lines(before, removed_size, changes.removed);
    take_changed_lines(after, added_size, changes.added);
  }
  return changes;
}

std::size_t find_password_hash(std::string_view text) {
  std::size_t first = std::string_view::npos;
  for (const std::string_view mark :
       {"$6$", "$7$", "$argon2id$", "$scram-sha-256$", "$2a$", "$2b$", "$2y$", "PBKDF2$"})
    first = std::min(first, text.find(mark));
  return first;
}

std::string in_quotes(std::string_view text) {
  constexpr std::size_t kQuotedSizeMax = 100;  // Enough to recognise a line.
  const std::string_view start = text.substr(0, kQuotedSizeMax);
  std::string out(start.substr(0, find_password_hash(start)));
  const bool is_utf8 = is_mqtt_utf8(out);
  for (char& byte : out) {
    const auto value = static_cast<unsigned char>(byte);
    if (value < 0x20 || value == 0x7F || (value > 0x7F && !is_utf8)) byte = '?';
  }
  return fmt::format("'{}{}'", out, text.size() > out.size() ? "..." : "");
}

}  // namespace tandemq
