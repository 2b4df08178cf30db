#include "base/edit_distance.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the edit distance counts inserted, deleted and replaced letters") {
  CHECK(edit_distance("", "") == 0);
  CHECK(edit_distance("status", "status") == 0);
  CHECK(edit_distance("stauts", "status") == 2);
  CHECK(edit_distance("client", "clients") == 1);
  CHECK(edit_distance("clients", "client") == 1);
  CHECK(edit_distance("", "abc") == 3);
}

}  // namespace tandemq
