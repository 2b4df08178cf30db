#include "failover/vip/vip_command.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kTakePauseMin = 250ms;
constexpr Milliseconds kTakePauseMax = 8s;

}  // namespace

VipCommand::VipCommand(asio::io_context& io, std::vector<std::string> words,
                       std::vector<std::string> addresses, Ended ended, Milliseconds timeout)
    : words_(std::move(words)),
      addresses_(std::move(addresses)),
      ended_(std::move(ended)),
      timeout_(timeout),
      io_(io),
      command_(io) {}

void VipCommand::run(Verb verb) {
  retry_ = nullptr;
  pause_ = {};
  if (command_.is_running()) {
    next_ = verb;
    return;
  }
  start(verb);
}

bool VipCommand::is_busy() const {
  return command_.is_running() || retry_ != nullptr;
}

// Starts the next command before it reports the end of this one, so that the callback sees
// is_busy().
void VipCommand::start(Verb verb) {
  std::vector<std::string> words = words_;
  words.emplace_back(name_of(verb));
  words.insert(words.end(), addresses_.begin(), addresses_.end());
  command_.run(words, timeout_, [this, verb](const CommandExit& end) {
    const Ended ended = ended_;  // The callback may destroy this object.
    if (const auto next = std::exchange(next_, std::nullopt)) {
      start(*next);
    } else if (verb == Verb::take && !end.succeeded) {
      repeat_take();
    }
    ended(verb, end);
  });
}

void VipCommand::repeat_take() {
  pause_ = std::clamp(2 * pause_, kTakePauseMin, kTakePauseMax);
  retry_ = std::make_shared<asio::steady_timer>(io_, pause_);
  retry_->async_wait([this, timer = std::weak_ptr(retry_)](const asio::error_code&) {
    if (timer.expired()) return;  // Cancelled, perhaps after this handler was queued.
    retry_ = nullptr;
    start(Verb::take);
  });
}

const char* name_of(VipCommand::Verb verb) {
  return verb == VipCommand::Verb::take ? "take" : "release";
}

}  // namespace tandemq
