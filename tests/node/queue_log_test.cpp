#include "node/queue_log.hpp"

#include "tests/broker/lab.hpp"

using namespace tandemq;

TEST_CASE("many queues that fill up together make ten lines and one that says how many more") {
  Config config = quiet();
  config.limits.max_queued_messages = 2;
  Lab lab(config);
  for (int i = 0; i < 30; ++i) {
    Client& client = lab.join(v5("client" + std::to_string(i), 100));
    client.subscribe("t", 1);
    client.lose();
  }
  lab.join(v5("p")).publish("t", "x", 1);
  std::vector<std::string> lines;
  const auto warn = [&](const std::string& text) { lines.push_back(text); };
  log_queues(lab.context(), lab.now, warn);
  REQUIRE(lines.size() == 11);
  CHECK(
      lines[0].starts_with("the queue of 'client0' is 50 % full (1 messages, 2 bytes); the "
                           "client has been offline since 2023-11-14 22:13:20Z"));
  CHECK(lines[10].starts_with("the queues of 20 more sessions fill up"));
  log_queues(lab.context(), lab.now, warn);
  CHECK(lines.size() == 11);
}
