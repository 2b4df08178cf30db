#include "outbound/websocket_wire.hpp"

#include "outbound/websocket_input.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a masked frame has the bytes of the example in RFC 6455 section 5.7") {
  std::string frame;
  add_masked_frame(frame, kWebSocketText, "Hello", "\x37\xfa\x21\x3d");
  CHECK(frame == "\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58");
}

TEST_CASE("a server accepts only masked frames, and a client only unmasked ones, of any size") {
  using From = WebSocketInput::From;
  for (const std::size_t size : {0U, 125U, 126U, 65'535U, 65'536U}) {
    const std::string payload(size, 'x');
    std::string masked;
    add_masked_frame(masked, kWebSocketBinary, payload, "mask");
    std::string unmasked;
    add_websocket_header(unmasked, kWebSocketBinary, size);
    unmasked += payload;
    for (const From sender : {From::client, From::server}) {
      for (const From expected : {From::client, From::server}) {
        std::string bytes = sender == From::client ? masked : unmasked;
        const auto taken = WebSocketInput(expected).parse({bytes.data(), bytes.size()});
        CHECK(taken.invalid == (sender != expected));
        CHECK(bytes.substr(0, taken.size) == (taken.invalid ? "" : payload));
      }
    }
  }
}

}  // namespace tandemq
