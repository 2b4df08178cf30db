#include "mqtt/via.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq::mqtt {

TEST_CASE("a message has its identity and the sites that it was at, up to eight") {
  std::string text = first_via(1'700'000'000'000, 7, "a");
  CHECK(text == "1700000000000 7 a");
  text += " bb";
  const auto via = parse_via(text);
  REQUIRE(via);
  CHECK(via->identity == "1700000000000 7 a");
  CHECK(via->sites == "a bb");
  CHECK(has_visited(*via, "a"));
  CHECK(has_visited(*via, "bb"));
  CHECK_FALSE(has_visited(*via, "b"));
  for (char site = 'c'; site <= 'h'; ++site) text += std::string(" ") + site;
  CHECK_FALSE(has_visited(*parse_via(text), "another"));
  CHECK(has_visited(*parse_via(text + " i"), "another"));
}

TEST_CASE("a renewed identity keeps the sites, and each renewal adds only one to them") {
  CHECK(renewed_via(9, 8, "b", *parse_via("1 2 a")) == "9 8 b a");
  CHECK(renewed_via(9, 8, "c", *parse_via("1 2 b a b")) == "9 8 c a b");
  CHECK(renewed_via(9, 8, "b", *parse_via("1 2 " + std::string(200, 'a'))) == "9 8 b");
}

TEST_CASE("what is not of the form of a tandemq-via is none") {
  for (const char* text : {"", " ", "1", "1 2", "1 2 ", "x 2 a", "1 x a", "1  a", "a b c"}) {
    INFO(std::string(text));
    CHECK_FALSE(parse_via(text));
  }
  CHECK_FALSE(parse_via("1 2 " + std::string(kViaSizeMax, 'a')));
}

}  // namespace tandemq::mqtt
