// AlertSender delivers the messages of one channel, in order and at least once. It has a bounded
// queue, and a thread that starts with the first message. It repeats a failed attempt after a
// growing pause, until the message is delivered or pushed out of the queue. It drops a message that
// the server refuses although it accepts the next one. A heartbeat is never repeated, because a
// late one would report a service that may have ended. No method waits for a server. Owned by
// AlertService; core thread.
#pragma once

#include "base/time.hpp"
#include "config/alerts/alert_config.hpp"
#include "server/alert/alert.hpp"
#include "server/alert/alert_delivery.hpp"

#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <thread>

namespace tandemq {

class AlertSender {
 public:
  static constexpr std::size_t kQueueMax = 100;
  static constexpr Milliseconds kPauseMin = 1s;
  static constexpr Milliseconds kPauseMax = 2min;

  // Makes one attempt on the sender's thread, which may outlive the sender.
  using Deliver =
      std::function<AlertOutcome(AlertChannel, const AlertConfig&, const AlertMessage&)>;
  using Message = std::shared_ptr<const AlertMessage>;

  explicit AlertSender(AlertChannel channel, Deliver deliver = deliver_alert);
  // Abandons an attempt that is under way. The process then exits without its exit handlers,
  // because these would free the data of OpenSSL while the attempt uses them.
  ~AlertSender();
  AlertSender(const AlertSender&) = delete;
  AlertSender& operator=(const AlertSender&) = delete;

  // Applies changed settings: ends the pause, and forgets that the channel was failing. Empties the
  // queue if the channel is no longer set.
  void configure(const AlertConfig& config);
  // Queues a message, if the channel is set. A full queue drops its oldest message.
  void put(Message message);
  // Sends a message once, ahead of the queue. Calls that overlap share one attempt. The outcome may
  // be read on any thread. The channel must be set.
  std::shared_future<AlertOutcome> test(Message message);
  [[nodiscard]] AlertChannelStatus status() const;

 private:
  struct Shared;

  void wake();

  const std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

}  // namespace tandemq
