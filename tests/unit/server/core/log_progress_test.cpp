#include "server/core/log_progress.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a write or a sync wakes the core thread only if the standby was faster") {
  LogProgress progress;
  CHECK(progress.report(5, 0));
  CHECK(progress.take(5) == std::pair<Lsn, Lsn>{5, 0});
  CHECK_FALSE(progress.report(6, 0));
  CHECK(progress.take(8) == std::pair<Lsn, Lsn>{6, 0});  // The standby has 8.
  CHECK(progress.report(7, 0));
  CHECK(progress.report(9, 0));
  CHECK_FALSE(progress.report(10, 0));
  CHECK(progress.report(10, 9));
  CHECK(progress.take(8) == std::pair<Lsn, Lsn>{10, 9});
  CHECK_FALSE(progress.report(11, 11));
  CHECK(progress.take(12) == std::pair<Lsn, Lsn>{11, 11});
  CHECK(progress.report(12, 12));
}
