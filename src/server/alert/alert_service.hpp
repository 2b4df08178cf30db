// AlertService runs the AlertRules, passes their messages to the channels, and sends the
// heartbeats. It outlives a Node, so that a change of role loses no message and repeats none. No
// method waits for a server. Owned by serve(); core thread.
#pragma once

#include "base/time.hpp"
#include "broker/telemetry/problems.hpp"
#include "config/config.hpp"
#include "server/alert/alert.hpp"
#include "server/alert/alert_rules.hpp"
#include "server/alert/alert_sender.hpp"

#include <array>
#include <cstddef>
#include <functional>
#include <future>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class AlertService {
 public:
  static constexpr Milliseconds kHeartbeatInterval = 1min;

  using Write = std::function<void(const std::string&)>;
  struct Test {
    AlertChannelStatus channel;
    std::shared_future<AlertOutcome> outcome;  // Any thread.
  };

  // `warn` and `inform` write a line to the log.
  AlertService(Write warn, Write inform, const AlertSender::Deliver& deliver = deliver_alert);
  ~AlertService();  // Logs how many messages were not delivered.

  // Applies the settings. Call it before the other methods, and whenever they may have changed.
  void configure(const Config& config);
  // Sends what is due, and records the problem alert_failed or ends it. Call it twice a second.
  void poll(const AlertFacts& facts, Problems& problems);
  // Starts a test of each channel that is set. `now` is wall time.
  std::vector<Test> test(Instant now);

  // Returns the channels that are set.
  [[nodiscard]] std::vector<AlertChannelStatus> channels() const;
  // Returns the alerts that were queued since the last call, oldest first, for the timeline.
  std::vector<Alert> take_queued() { return std::exchange(queued_, {}); }

 private:
  AlertSender& sender(AlertChannel channel) { return senders_[static_cast<std::size_t>(channel)]; }
  AlertSender::Message seal(AlertMessage message);
  void watch_channels(const AlertFacts& facts, Problems& problems);

  const Write warn_;
  const Write inform_;
  AlertConfig config_;
  std::string cluster_;
  std::string node_;
  AlertRules rules_;
  std::array<AlertSender, kAlertChannelNames.size()> senders_;  // By AlertChannel.
  std::array<bool, kAlertChannelNames.size()> is_logged_{};     // The failure of each channel.
  Instant heartbeat_at_;                                        // The steady time of the next one.
  std::vector<Alert> queued_;
};

}  // namespace tandemq
