#include "failover/vip/vip_command.hpp"

#include <utility>

namespace tandemq {

VipCommand::VipCommand(asio::io_context& io, std::vector<std::string> words,
                       std::vector<std::string> addresses, Ended ended, Milliseconds timeout)
    : words_(std::move(words)),
      addresses_(std::move(addresses)),
      ended_(std::move(ended)),
      timeout_(timeout),
      io_(io),
      command_(io) {}

void VipCommand::run(Verb verb) {
  unschedule();
  if (started_ == Verb::check) command_.cancel();
  if (command_.is_running()) {
    next_ = verb;
    return;
  }
  start(verb);
}

void VipCommand::schedule(Verb verb, Milliseconds delay) {
  timer_ = std::make_shared<asio::steady_timer>(io_, delay);
  timer_->async_wait([this, verb, timer = std::weak_ptr(timer_)](const asio::error_code&) {
    if (!timer.expired()) run(verb);  // It may be cancelled after this handler was queued.
  });
}

// Starts the next command before it reports the end of this one, so that the callback sees
// is_busy().
void VipCommand::start(Verb verb) {
  started_ = verb;
  std::vector<std::string> words = words_;
  words.emplace_back(name_of(verb));
  words.insert(words.end(), addresses_.begin(), addresses_.end());
  command_.run(words, timeout_, [this, verb](const CommandExit& end) {
    const Ended ended = ended_;  // The callback may destroy this object.
    if (const auto next = std::exchange(next_, std::nullopt)) start(*next);
    ended(verb, end);
  });
}

}  // namespace tandemq
