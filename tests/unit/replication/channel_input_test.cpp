#include "replication/channel.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::string output_of(Channel& channel) {
  std::string bytes;
  channel.take_output(bytes);
  return bytes;
}

}  // namespace

TEST_CASE("records that arrive in the input space stay there, wherever the first piece ends") {
  Channel sender(Channel::Side::dialler, {"plant", "a", "secret", std::string(kNonceBytes, 'A')});
  Channel receiver(Channel::Side::acceptor,
                   {"plant", "b", "secret", std::string(kNonceBytes, 'B')});
  for (int turn = 0; turn < 2; ++turn) {
    REQUIRE(receiver.receive(output_of(sender), nullptr));
    REQUIRE(sender.receive(output_of(receiver), nullptr));
  }
  std::vector<Frame> sent;
  std::vector<Frame> received;
  for (std::size_t first = 1; first <= 40; ++first) {
    const std::size_t size = first < 40 ? 70'000 : 9'000'000;  // The last buffer grows twice.
    sender.send(sent.emplace_back(
        Records{1, 0, false, {"small", std::string(size, static_cast<char>(first))}}));
    const std::string bytes = output_of(sender);
    std::span<char> space;
    for (ByteView rest = bytes; !rest.empty();) {
      space = receiver.input_space();
      ByteView piece = rest.substr(0, first);
      if (!space.empty()) piece = {space.data(), rest.copy(space.data(), space.size())};
      REQUIRE(receiver.receive(piece, [&](Frame&& frame) { received.push_back(frame); }));
      rest.remove_prefix(piece.size());
    }
    REQUIRE(received.size() == first);
    const char* const end = std::get<Records>(received.back()).records[1].joined().data() + size;
    CHECK((space.data() < end && end <= space.data() + space.size()));
  }
  CHECK((received == sent));
}
