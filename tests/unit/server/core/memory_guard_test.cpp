#include "server/core/memory_guard.hpp"

#include "base/os/process_limits.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("this machine has memory, and the guard tells of it and of what is used") {
  CHECK(memory_available() > 1'000'000);
  MemoryGuard guard(5'000'000);
  CHECK(guard.measure() > 100'000);
  CHECK(guard.max_bytes() == 5'000'000);
  guard.set_max(0);
  CHECK(guard.max_bytes() == memory_available());
}

}  // namespace tandemq
