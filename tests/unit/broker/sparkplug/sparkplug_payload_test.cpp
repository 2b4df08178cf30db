#include "broker/sparkplug/sparkplug_payload.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace std::string_literals;

TEST_CASE("seq and bdSeq are read, and a cut payload has neither") {
  const std::string birth = "\x08\x01\x12\x0b\x0a\x05"s + "bdSeq\x20\x08\x58\x07\x18\xc8\x01";
  CHECK(read_seq(birth) == 200);
  CHECK(read_bd_seq(birth) == 7U);
  CHECK(ends_with_seq(birth, 200));
  CHECK_FALSE(ends_with_seq(birth, 1));
  for (std::size_t size = 0; size < 15; ++size) {
    CHECK_FALSE(read_seq(birth.substr(0, size)));
    CHECK_FALSE(read_bd_seq(birth.substr(0, size)));
  }
}

TEST_CASE("the state of a host is read in both versions of Sparkplug") {
  CHECK(read_host_state(R"({"online": true, "timestamp": 5})") == true);
  CHECK(read_host_state("OFFLINE") == false);
  for (const char* other : {"", "on", "[]", R"({"online": "yes"})"})
    CHECK_FALSE(read_host_state(other));
}

TEST_CASE("a request for a rebirth has one Boolean metric and no seq") {
  CHECK(rebirth_request(Instant{1}) ==
        "\x08\x01\x12\x1c\x0a\x14Node Control/Rebirth\x18\x01\x20\x0b\x70\x01");
}
