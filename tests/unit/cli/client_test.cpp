#include "cli/client.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("poll_until repeats an attempt until it succeeds") {
  int attempts = 0;
  CHECK(poll_until(1h, [&] { return ++attempts == 2; }));
  CHECK(attempts == 2);
}

TEST_CASE("poll_until makes one attempt even without time, and returns its error") {
  const AdminClient client("/nonexistent/admin.sock");
  const auto rows = poll_until({}, [&] { return client.ask_rows("problems"); });
  REQUIRE_FALSE(rows.has_value());
  CHECK(rows.error().cause == Error::Cause::no_broker);
}
