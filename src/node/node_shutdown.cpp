// Node: its response to SIGTERM and SIGINT. With shutdown.delay_ms, a primary first hands over. The
// next Node of the process is then a standby that only waits for the end of the delay.
#include "node/node.hpp"

#include <chrono>
#include <csignal>

#include <asio/post.hpp>

namespace tandemq {

void Node::end_process(int signal) {
  supervisor_.stopping();
  const bool is_repeated = is_leaving_ || after_run_ == AfterRun::exit_by_signal;
  const bool hands_over = signal == SIGTERM && !is_repeated && config_.shutdown_delay > 0ms &&
                          pair_ && runner_.leads() && stop_at_.is_never();
  if (hands_over) return hand_over_and_exit();
  log_->info("{}: stopping", signal == SIGTERM ? "SIGTERM" : "SIGINT");
  exit_in_order();
  if (!is_repeated) return;
  if (pair_) pair_->release_vip();
  io_.stop();
}

void Node::hand_over_and_exit() {
  log_->info("SIGTERM: handing over before stopping");
  is_leaving_ = true;
  // Draining and the offer may each take replication.timeout_ms. The standby's claim at a witness
  // has no limit.
  schedule_exit(std::chrono::steady_clock::now() + 2 * config_.replication.timeout);
  // The switchover is forced, because the standby takes over after the exit anyway.
  pair_->requests().switchover(true, [this](const Result<Json>& moved) {
    if (moved) {
      log_->info("this node stops in {} ms (shutdown.delay_ms)", config_.shutdown_delay.count());
      exit_at_ = std::chrono::steady_clock::now() + config_.shutdown_delay;
      return schedule_exit(*exit_at_);
    }
    log_->warn("stopping without a switchover: {}", moved.error().text);
    after_run_ = AfterRun::exit_by_signal;
    asio::post(io_, [this] { stop(); });  // The caller is a part that stop() changes.
  });
}

void Node::schedule_exit(std::chrono::steady_clock::time_point at) {
  exit_timer_.expires_at(at);
  exit_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) exit_in_order();
  });
}

void Node::exit_in_order() {
  after_run_ = AfterRun::exit_by_signal;
  stop();
}

}  // namespace tandemq
