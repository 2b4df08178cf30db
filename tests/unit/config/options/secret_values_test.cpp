#include "config/options/secret_values.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the arguments of a command and the path of a service are hidden") {
  CHECK(without_secrets("failover.fence_command", "/bin/ipmi -P secret") == "/bin/ipmi (hidden)");
  CHECK(without_secrets("vip.command", "/bin/move") == "/bin/move");
  CHECK(without_secrets("auth.http_url", "https://h:1/login?key=secret") == "https://h:1/(hidden)");
  CHECK(without_secrets("auth.http_url", "https://h:1/") == "https://h:1/");
  CHECK(without_secrets("auth.http_url", "").empty());
  CHECK(without_secrets("ack", "local topic a") == "local topic a");
}
