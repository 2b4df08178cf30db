#include "server/alert/alert_service.hpp"

#include "base/fmt.hpp"
#include "base/os/entropy.hpp"
#include "base/text.hpp"
#include "server/alert/alert_text.hpp"

#include <memory>
#include <utility>

namespace tandemq {

AlertService::AlertService(Write warn, Write inform, const AlertSender::Deliver& deliver)
    : warn_(std::move(warn)),
      inform_(std::move(inform)),
      senders_{AlertSender(AlertChannel::webhook, deliver),
               AlertSender(AlertChannel::mail, deliver),
               AlertSender(AlertChannel::heartbeat, deliver)} {}

AlertService::~AlertService() {
  for (const AlertChannel channel : {AlertChannel::webhook, AlertChannel::mail})
    if (const AlertChannelStatus status = sender(channel).status(); status.queued > 0)
      warn_(fmt::format("alerts: stopping with {} that the {} server has not confirmed",
                        plural(status.queued, "message"), status.name));
}

void AlertService::configure(const Config& config) {
  cluster_ = config.cluster_id;
  node_ = config.node_id;
  if (config.alert == config_) return;
  config_ = config.alert;
  for (AlertSender& one : senders_) one.configure(config_);
  is_logged_ = {};
  heartbeat_at_ = {};
}

void AlertService::poll(const AlertFacts& facts, Problems& problems) {
  watch_channels(facts, problems);
  if (!facts.serves) {
    heartbeat_at_ = {};
  } else if (facts.steady >= heartbeat_at_) {
    heartbeat_at_ = facts.steady + kHeartbeatInterval;
    sender(AlertChannel::heartbeat).put(std::make_shared<const AlertMessage>());
  }
  if (config_.webhook.empty() && config_.smtp.empty()) {
    rules_ = {};  // The first channel that is set learns of the open problems.
    return;
  }
  auto due = rules_.poll(config_, facts, problems);
  if (!due) return;
  const AlertSender::Message message = seal(std::move(*due));
  inform_("alert: " + title_of(*message));
  sender(AlertChannel::webhook).put(message);
  sender(AlertChannel::mail).put(message);
}

std::vector<AlertService::Test> AlertService::test(Instant now) {
  if (channels().empty()) return {};
  const Alert alert{Alert::Event::test, {}, node_, "Alerts reach you. Nothing is wrong.", {}, now};
  const AlertSender::Message message = seal({.node = node_, .at = now, .alerts = {alert}});
  std::vector<Test> tests;
  for (AlertSender& one : senders_)
    if (AlertChannelStatus status = one.status(); !status.server.empty())
      tests.push_back({std::move(status), one.test(message)});
  return tests;
}

std::vector<AlertChannelStatus> AlertService::channels() const {
  std::vector<AlertChannelStatus> all;
  for (const AlertSender& one : senders_)
    if (AlertChannelStatus status = one.status(); !status.server.empty())
      all.push_back(std::move(status));
  return all;
}

// Completes a message, and keeps its alerts for take_queued().
AlertSender::Message AlertService::seal(AlertMessage message) {
  message.id = encode_hex(Entropy().take());
  message.cluster = cluster_;
  queued_.insert(queued_.end(), message.alerts.begin(), message.alerts.end());
  return std::make_shared<const AlertMessage>(std::move(message));
}

void AlertService::watch_channels(const AlertFacts& facts, Problems& problems) {
  std::string errors;
  for (std::size_t i = 0; i < senders_.size(); ++i) {
    const AlertChannelStatus status = senders_[i].status();
    if (std::exchange(is_logged_[i], status.is_failing) != status.is_failing) {
      const std::string channel = fmt::format("alerts: {} to {}", status.name, status.server);
      status.is_failing ? warn_(channel + " fails: " + status.last_error)
                        : inform_(channel + " works again");
    }
    // Only a serving primary sends heartbeats, so nothing would end the problem on another node.
    const bool is_used = facts.serves || static_cast<AlertChannel>(i) != AlertChannel::heartbeat;
    if (status.is_failing && is_used)
      append_item(errors, fmt::format("{}: {}", status.name, status.last_error), "; ");
  }
  if (errors.empty()) return problems.end(ProblemKind::alert_failed, facts.node);
  problems.record({ProblemKind::alert_failed, facts.node, {}, errors, {}, 0}, facts.log_time);
}

}  // namespace tandemq
