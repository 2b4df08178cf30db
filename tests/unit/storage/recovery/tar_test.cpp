#include "storage/recovery/tar.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a tar header keeps names up to the limits of ustar, and refuses more") {
  const std::string longest = std::string(155, 'd') + "/" + std::string(100, 'f');
  for (const TarEntry& entry :
       {TarEntry{"a", 0}, TarEntry{std::string(100, 'n'), (8ULL << 30) - 1},
        TarEntry{longest, 0, true, 0750, "tandemq", "adm", 1'800'000'000}}) {
    const auto decoded = encode_tar_header(entry).and_then(decode_tar_header);
    REQUIRE(decoded);
    CHECK(*decoded == entry);
  }
  CHECK_FALSE(encode_tar_header({"d" + longest}));
  CHECK_FALSE(encode_tar_header({longest + "f"}));
  CHECK_FALSE(encode_tar_header({"large", 8ULL << 30}));
}

TEST_CASE("a tar header with a changed bit or a wrong length is refused") {
  const std::string header = *encode_tar_header({"store/CURRENT", 16});
  CHECK_FALSE(decode_tar_header(header.substr(1)));
  CHECK_FALSE(decode_tar_header(std::string(kTarBlock, '\0')));
  for (const std::size_t at : {0U, 100U, 130U, 150U, 156U, 257U, 511U}) {
    std::string changed = header;
    changed[at] ^= 1;
    CHECK_FALSE(decode_tar_header(changed));
  }
}

TEST_CASE("a file in a tar archive is padded to whole blocks") {
  CHECK(tar_padding(0) == 0);
  CHECK(tar_padding(1) == 511);
  CHECK(tar_padding(1'024) == 0);
}
