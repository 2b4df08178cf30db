#include "server/net/relay/packet_boundaries.hpp"

#include <numeric>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the relay finds the end of each packet and record, however the stream is cut") {
  const std::string body(257, 'x');
  const std::vector<std::string> packets = {"0\1a", {"\xD0\0", 2}, "0\x81\2" + body, "0\2bc"};
  const std::vector<std::string> records = {"\x17\3\3\1\1" + body, {"\x14\3\3\0\1\1", 6}};
  for (const bool is_tls : {false, true}) {
    const std::vector<std::string>& wanted = is_tls ? records : packets;
    const std::string stream = std::accumulate(wanted.begin(), wanted.end(), std::string());
    PacketBoundaries boundaries(is_tls);
    for (std::size_t step = 1; step <= stream.size(); ++step) {
      std::vector<std::string> found(1);
      for (ByteView left = stream; !left.empty();) {
        const std::size_t rest = boundaries.rest(left.substr(0, step));
        const ByteView sent = left.substr(0, step).substr(0, rest);
        boundaries.advance(sent);
        found.back() += sent;
        if (sent.size() == rest) found.emplace_back();
        left.remove_prefix(sent.size());
      }
      found.pop_back();
      REQUIRE(found == wanted);
    }
  }
}

}  // namespace tandemq
