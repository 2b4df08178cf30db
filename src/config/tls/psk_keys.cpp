#include "config/tls/psk_keys.hpp"

#include "base/text.hpp"
#include "base/utf8.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kIdentitySizeMax = 128;  // The minimum of RFC 4279 section 5.3.

Result<void> parse_psk_line(std::string_view line, PskKeys& keys) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || colon == 0) return failure("expected IDENTITY:KEY");
  const std::string_view identity = line.substr(0, colon);
  if (!is_mqtt_utf8(identity) || identity.size() > kIdentitySizeMax)
    return failure("an identity must be UTF-8 of at most {} bytes", kIdentitySizeMax);
  auto key = decode_hex(line.substr(colon + 1));
  if (!key || key->empty() || key->size() > kPskSizeMax)
    return failure(
        "the key of '{}': expected 2 to {} hexadecimal digits, an even number; 'openssl rand -hex "
        "32' makes one",
        identity, 2 * kPskSizeMax);
  if (keys.emplace(identity, std::move(*key)).second) return {};
  return failure("'{}' is listed twice", identity);
}

}  // namespace

Result<PskKeys> parse_psk_keys(std::string_view text) {
  PskKeys keys;
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = take_until(text, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty() || line.starts_with('#')) continue;
    if (auto parsed = parse_psk_line(line, keys); !parsed)
      return failure("line {}: {}", number, parsed.error().text);
  }
  if (keys.empty()) return failure("it holds no line IDENTITY:KEY");
  return keys;
}

}  // namespace tandemq
