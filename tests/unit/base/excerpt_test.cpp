#include "base/excerpt.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("an excerpt keeps a short text, and cuts a long one between two characters") {
  CHECK(excerpt("12345678", 8) == "12345678");
  CHECK(excerpt("123456789", 8) == "12345...");
  CHECK(excerpt("1234\u20ac789", 8) == "1234...");
  CHECK(excerpt(std::string(65'535, 'x')).size() == kExcerptMax);
}

}  // namespace tandemq
