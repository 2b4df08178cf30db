#include "server/alert/alert_sender.hpp"

#include "base/ip_address.hpp"
#include "base/os/thread_name.hpp"
#include "outbound/curl_transfer.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace tandemq {
namespace {

// Returns HOST:PORT, or "" if the channel is not set.
std::string server_of(AlertChannel channel, const AlertConfig& config) {
  const std::optional<UrlServer> server =
      channel == AlertChannel::mail
          ? parse_smtp_url(config.smtp)
          : parse_web_url(channel == AlertChannel::webhook ? config.webhook : config.heartbeat_url);
  return server ? format_host_port(server->address.host, server->address.port) : std::string();
}

}  // namespace

struct AlertSender::Shared {
  using Steady = std::chrono::steady_clock;
  struct Test {
    Message message;
    std::promise<AlertOutcome> outcome{};
    std::shared_future<AlertOutcome> future = outcome.get_future().share();
  };

  Shared(AlertChannel which, Deliver how) : channel(which), deliver(std::move(how)) {}

  void run();
  void send_test(std::unique_lock<std::mutex>& lock);
  void send_oldest(std::unique_lock<std::mutex>& lock);
  AlertOutcome attempt(const AlertMessage& message, std::unique_lock<std::mutex>& lock);

  const AlertChannel channel;
  const Deliver deliver;
  std::mutex mutex;  // Guards all that follows.
  std::condition_variable changed;
  AlertConfig config;
  AlertChannelStatus status{kAlertChannelNames.at(static_cast<std::size_t>(channel))};
  std::deque<Message> queue;
  std::optional<Test> test;
  Milliseconds pause{};
  Steady::time_point retry_at;
  bool is_busy = false;
  bool is_stopped = false;
};

void AlertSender::Shared::run() {
  name_thread("alerts");
  std::unique_lock lock(mutex);
  while (!is_stopped) {
    if (test) {
      send_test(lock);
    } else if (queue.empty()) {
      changed.wait(lock);
    } else if (const Steady::time_point until = retry_at; Steady::now() < until) {
      changed.wait_until(lock, until);
    } else {
      send_oldest(lock);
    }
  }
  if (test) test->outcome.set_value({false, "the broker is stopping"});
}

void AlertSender::Shared::send_test(std::unique_lock<std::mutex>& lock) {
  Test taken = std::move(*test);
  test.reset();
  if (status.server.empty()) return taken.outcome.set_value({false, "it is no longer set"});
  taken.outcome.set_value(attempt(*taken.message, lock));
}

void AlertSender::Shared::send_oldest(std::unique_lock<std::mutex>& lock) {
  const Message message = queue.front();
  const AlertConfig used = config;
  AlertOutcome outcome = attempt(*message, lock);
  // A server that accepts the next message, and refuses this one again, will never take it.
  if (const Message next = queue.size() > 1 ? queue[1] : nullptr;
      outcome.is_refused && next && attempt(*next, lock).is_delivered) {
    std::erase(queue, next);
    outcome = attempt(*message, lock);
    if (outcome.is_refused) status.dropped += std::erase(queue, message);
  }
  if (outcome.is_delivered || channel == AlertChannel::heartbeat) {
    std::erase(queue, message);  // It may have been dropped meanwhile.
  } else if (used == config) {
    pause = std::clamp(2 * pause, kPauseMin, kPauseMax);
    retry_at = Steady::now() + pause;
  }
}

// Releases the lock during the attempt.
AlertOutcome AlertSender::Shared::attempt(const AlertMessage& message,
                                          std::unique_lock<std::mutex>& lock) {
  const AlertConfig used = config;
  is_busy = true;
  lock.unlock();
  AlertOutcome outcome = deliver(channel, used, message);
  lock.lock();
  is_busy = false;
  const Instant now = to_instant(std::chrono::system_clock::now());
  if (outcome.is_delivered) {
    ++status.delivered;
    status.last_success_at = now;
    pause = {};
    retry_at = {};
  }
  if (!outcome.error.empty()) {
    ++status.failures;
    status.last_error_at = now;
    status.last_error = outcome.error;
  }
  if (used == config) status.is_failing = !outcome.error.empty();
  return outcome;
}

AlertSender::AlertSender(AlertChannel channel, Deliver deliver)
    : shared_(std::make_shared<Shared>(channel, std::move(deliver))) {}

AlertSender::~AlertSender() {
  if (!thread_.joinable()) return;
  std::unique_lock lock(shared_->mutex);
  shared_->is_stopped = true;
  const bool is_busy = shared_->is_busy;
  lock.unlock();
  shared_->changed.notify_one();
  if (!is_busy) {
    thread_.join();
    return;
  }
  thread_.detach();
  skip_exit_handlers();
}

void AlertSender::configure(const AlertConfig& config) {
  const std::lock_guard lock(shared_->mutex);
  shared_->config = config;
  shared_->status.server = server_of(shared_->channel, config);
  shared_->status.is_failing = false;
  shared_->pause = {};
  shared_->retry_at = {};
  if (shared_->status.server.empty()) shared_->queue.clear();
  shared_->changed.notify_one();
}

void AlertSender::put(Message message) {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->status.server.empty()) return;
  if (shared_->channel == AlertChannel::heartbeat) shared_->queue.clear();
  if (shared_->queue.size() == kQueueMax) {
    shared_->queue.pop_front();
    ++shared_->status.dropped;
  }
  shared_->queue.push_back(std::move(message));
  wake();
}

std::shared_future<AlertOutcome> AlertSender::test(Message message) {
  const std::lock_guard lock(shared_->mutex);
  if (!shared_->test) shared_->test = Shared::Test{std::move(message)};
  wake();
  return shared_->test->future;
}

AlertChannelStatus AlertSender::status() const {
  const std::lock_guard lock(shared_->mutex);
  AlertChannelStatus status = shared_->status;
  status.queued = shared_->queue.size();
  return status;
}

void AlertSender::wake() {
  if (!thread_.joinable()) thread_ = std::thread([shared = shared_] { shared->run(); });
  shared_->changed.notify_one();
}

}  // namespace tandemq
