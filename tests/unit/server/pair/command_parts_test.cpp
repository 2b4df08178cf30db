#include "server/pair/command_parts.hpp"

#include "base/text.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

struct Ends {
  CommandParts sender;
  CommandParts receiver;
  std::vector<std::pair<std::uint64_t, std::string>> arrived;

  // One round trip. Returns the bytes that were under way.
  std::size_t exchange() {
    std::size_t bytes = 0;
    for (CommandPart& part : sender.take_frames()) {
      CHECK(part.bytes.size() <= CommandPart::kBytesMax);
      bytes += part.bytes.size();
      const std::uint64_t number = part.number;
      if (const auto message = receiver.receive(std::move(part)))
        arrived.emplace_back(number, join(*message, ""));
    }
    for (CommandPart& part : receiver.take_frames())
      CHECK_FALSE(sender.receive(std::move(part)).has_value());
    return bytes;
  }
};

std::string numbered_text(std::size_t size) {
  std::string text;
  while (text.size() < size) text += std::to_string(text.size()) + " ";
  text.resize(size);
  return text;
}

}  // namespace

TEST_CASE("a message of any size arrives whole") {
  constexpr std::size_t kPart = CommandPart::kBytesMax;
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, kPart, kPart + 1, 9 * kPart}) {
    Ends ends;
    const std::string text = numbered_text(size);
    ends.sender.put(7, split_into_parts(text));
    while (ends.sender.has_unsent(7)) CHECK(ends.exchange() <= CommandParts::kWindowBytes);
    REQUIRE(ends.arrived.size() == 1);
    CHECK(ends.arrived[0].first == 7);
    CHECK((ends.arrived[0].second == text));
  }
}

TEST_CASE("no further part is sent while a window of bytes is unconfirmed") {
  CommandParts parts;
  parts.put(1, split_into_parts(numbered_text(1U << 20U)));
  CHECK(parts.take_frames().size() == 2);
  CHECK(parts.take_frames().empty());
  parts.receive({1, CommandPart::Kind::taken, {}});
  CHECK(parts.take_frames().size() == 1);
}

TEST_CASE("a small message does not wait for the end of a large one") {
  Ends ends;
  ends.sender.put(1, split_into_parts(numbered_text(1U << 20U)));
  ends.exchange();
  ends.sender.put(2, split_into_parts("small"));
  ends.exchange();
  REQUIRE(ends.arrived.size() == 1);
  CHECK(ends.arrived[0].second == "small");
  CHECK(ends.sender.has_unsent(1));
}

TEST_CASE("both ends forget a cancelled message") {
  Ends ends;
  ends.sender.put(1, split_into_parts(numbered_text(1U << 20U)));
  ends.exchange();
  ends.sender.cancel(1);
  CHECK(ends.exchange() == 0);
  ends.sender.put(1, split_into_parts("other"));
  ends.exchange();
  REQUIRE(ends.arrived.size() == 1);
  CHECK(ends.arrived[0].second == "other");
}
