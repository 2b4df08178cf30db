#include "base/c_ptr.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

void count_free(int* calls) {
  ++*calls;
}

}  // namespace

TEST_CASE("a CPtr frees its object once, and ignores null") {
  int calls = 0;
  CPtr<int, count_free> owner(&calls);
  static_assert(sizeof owner == sizeof(int*));
  CHECK(calls == 0);
  owner.reset();
  owner.reset();
  CHECK(calls == 1);
}

}  // namespace tandemq
