#include "access/lines.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {

bool LinesView::next() {
  while (!rest_.empty()) {
    line_ = trim(take_until(rest_, '\n'));
    ++number_;
    if (!line_.empty() && line_.front() != '#') return true;
  }
  return false;
}

std::size_t find_password_hash(std::string_view text) {
  std::size_t first = std::string_view::npos;
  for (const std::string_view mark : {"$6$", "$7$", "$argon2id$", "$scram-sha-256$"})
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
