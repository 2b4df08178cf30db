#include "base/checksum.hpp"

#include <random>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <xxhash.h>

namespace tandemq {

TEST_CASE("a checksum is the same on every machine and in every version") {
  // Published vectors of XXH3 with 64 bits for the empty input and seed 0: it is a stored format.
  CHECK(checksum("") == 0x2D06800538D394C2U);
}

TEST_CASE("a checksum changes with every bit, with the length and with the seed") {
  std::string text(100, '\0');
  std::set<std::uint64_t> seen = {checksum(text), checksum(text, 1), checksum(text + '\0')};
  for (std::size_t bit = 0; bit < text.size() * 8; ++bit) {
    const char mask = static_cast<char>(1U << (bit % 8));
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ mask);
    seen.insert(checksum(text));
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ mask);
  }
  CHECK(seen.size() == 3 + text.size() * 8);
}

TEST_CASE("a checksum of a view does not depend on where the bytes lie") {
  const std::string text = "xthe same bytes";
  CHECK(checksum(ByteView(text).substr(1)) == checksum("the same bytes"));
}

TEST_CASE("the checksum of a large input is that of the library, whatever the processor") {
  std::string text;
  for (std::uint64_t seed = 0; text.size() < 70'000; ++seed) {
    for (int i = 0; i < 997; ++i) text.push_back(static_cast<char>(text.size() * seed >> 3U));
    CHECK(checksum(text, seed % 3) == XXH3_64bits_withSeed(text.data(), text.size(), seed % 3));
  }
}

TEST_CASE("the checksum of pieces is that of the whole, wherever it is cut") {
  std::mt19937_64 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string whole;
    std::vector<SharedBytes> pieces;
    for (std::uint64_t left = random() % 6; left > 0; --left) {
      // XXH3 works in stripes of 64 bytes, buffers 256, and scrambles after 1,024.
      std::string piece(
          random() % 2 == 0 ? 64 * (random() % 34) : random() % 40'000 >> random() % 12, '\0');
      for (char& byte : piece) byte = static_cast<char>(random());
      whole += piece;
      pieces.emplace_back(std::move(piece));
    }
    const std::uint64_t seed = round % 4 == 0 ? 0 : random();
    CHECK(checksum_of_pieces(pieces, seed) == checksum(whole, seed));
  }
}

}  // namespace tandemq
