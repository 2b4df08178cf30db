// Base64 with padding (RFC 4648 section 4), and base64url without padding (RFC 7515). The decoders
// accept only the canonical form, which is the one that the encoders produce, and return nothing
// for any other text. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

std::string encode_base64(std::string_view bytes);
std::optional<std::string> decode_base64(std::string_view text);
std::string encode_base64url(std::string_view bytes);
std::optional<std::string> decode_base64url(std::string_view text);

}  // namespace tandemq
