#include "server/alert/alert_service.hpp"

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// A primary with a webhook, and a mail server that fails while `mail_is_down`.
struct Alerting {
  Alerting() {
    config.node_id = facts.node = "a";
    config.alert.webhook = "https://chat.example.com/secret";
    config.alert.smtp = "smtp://mail.example.com";
    facts.standing = AlertFacts::Standing::leads;
    facts.steady = facts.log_time = facts.wall = Instant{1'000'000};
    service.configure(config);
  }
  // A sender that is destroyed during an attempt would disable the exit handlers of the tests.
  ~Alerting() {
    mail_is_down = false;
    config.alert.delay += 1s;  // Any change ends the pause.
    service.configure(config);
    for (std::size_t i = 0; i < service.channels().size(); ++i)
      while (service.channels()[i].queued > 0) std::this_thread::yield();
  }

  void fail_over() {
    facts.steady += AlertRules::kInterval;
    facts.failover = "it has failed";
    service.poll(facts, problems);
    facts.failover.clear();
  }
  template <class Condition>
  void wait_for(AlertChannel channel, Condition holds) {
    while (!holds(service.channels().at(static_cast<std::size_t>(channel))))
      std::this_thread::yield();
  }

  std::atomic<bool> mail_is_down = false;
  std::vector<std::string> warnings;
  Config config;
  AlertFacts facts;
  Problems problems;
  AlertService service{[this](const std::string& text) { warnings.push_back(text); },
                       [](const std::string&) {},
                       [this](AlertChannel channel, const AlertConfig&, const AlertMessage&) {
                         const bool fails = channel == AlertChannel::mail && mail_is_down;
                         return AlertOutcome{!fails, fails ? "it is down" : ""};
                       }};
};

}  // namespace

TEST_CASE("a failing channel is a problem, keeps its newest messages, and delays no other") {
  Alerting node;
  node.mail_is_down = true;
  for (std::uint64_t sent = 1; sent <= AlertSender::kQueueMax + 2; ++sent) {
    node.fail_over();
    node.wait_for(AlertChannel::webhook,
                  [sent](const auto& status) { return status.delivered == sent; });
  }
  node.wait_for(AlertChannel::mail, [](const auto& status) { return status.is_failing; });
  node.service.poll(node.facts, node.problems);
  CHECK(node.problems.is_open(ProblemKind::alert_failed, "a"));
  CHECK(node.warnings ==
        std::vector<std::string>{"alerts: mail to mail.example.com:587 fails: it is down"});
  CHECK(node.service.channels().at(1).dropped == 2);

  node.mail_is_down = false;
  for (const AlertService::Test& test : node.service.test(node.facts.wall))
    CHECK(test.outcome.get().is_delivered);
  node.wait_for(AlertChannel::mail, [](const auto& status) { return status.queued == 0; });
  CHECK(node.service.channels().at(1).delivered == AlertSender::kQueueMax + 1);
  node.service.poll(node.facts, node.problems);
  CHECK_FALSE(node.problems.is_open(ProblemKind::alert_failed, "a"));
}

TEST_CASE("a message that the server always refuses holds back no later one") {
  const auto refused = std::make_shared<const AlertMessage>();
  AlertSender sender(AlertChannel::webhook, [refused](AlertChannel, const AlertConfig&,
                                                      const AlertMessage& message) {
    return &message == refused.get() ? AlertOutcome{false, "400", true} : AlertOutcome{true};
  });
  AlertConfig config;
  config.webhook = "https://chat.example.com/";
  sender.configure(config);
  sender.put(refused);
  sender.put(std::make_shared<const AlertMessage>());
  sender.configure(config);  // Ends the pause.
  while (sender.status().queued > 0) std::this_thread::yield();
  CHECK(sender.status().delivered == 1);
  CHECK(sender.status().dropped == 1);
}

TEST_CASE("the heartbeat is sent once a minute, and only while the node serves") {
  Alerting node;
  node.config.alert.heartbeat_url = "https://watch.example.com/secret";
  node.service.configure(node.config);
  const auto run = [&node](Seconds time) {
    for (Seconds passed{}; passed < time; ++passed) {
      node.facts.steady += 1s;
      node.service.poll(node.facts, node.problems);
      node.wait_for(AlertChannel::heartbeat, [](const auto& status) { return status.queued == 0; });
    }
    return node.service.channels().at(2).delivered;
  };
  CHECK(run(2min) == 0);
  node.facts.serves = true;
  CHECK(run(150s) == 3);
  node.facts.serves = false;
  CHECK(run(2min) == 3);
}

}  // namespace tandemq
