// Input: the bytes that an HTTP server or a proxy sends. A valid response must be the same however
// the network divides it, and must not count as complete without its last byte.
#include "base/ensure.hpp"
#include "outbound/client_handshakes.hpp"
#include "outbound/http_message.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace tandemq;
  if (size > kHttpResponseMax) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  static_cast<void>(check_proxy_response(bytes, false));
  static_cast<void>(check_websocket_response(bytes, "key"));
  const auto whole = parse_http_response(bytes, true);
  ENSURE(!whole || whole->has_value(), "a response that has ended is complete or invalid");
  for (const std::size_t piece : {1U, 7U}) {
    HttpResponseParser parser(kHttpResponseMax);
    std::string body;
    bool is_valid = true;
    for (std::size_t at = 0; is_valid && at < size; at += piece)
      is_valid = parser.put(bytes.substr(at, piece), at + piece >= size, body).has_value();
    if (!whole) continue;
    ENSURE(is_valid && parser.head()->status == (*whole)->status && body == (*whole)->body,
           "the division of a response does not matter");
  }
  if (whole && (*whole)->stays_open)
    ENSURE(!parse_http_response(bytes.substr(0, size - 1), true),
           "a truncated response is invalid");
  return 0;
}
