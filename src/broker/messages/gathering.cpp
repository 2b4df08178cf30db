#include "broker/messages/gathering.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// The pause of a publisher that waits for each acknowledgement is our commit window plus its round
// trip. One very short pause identifies such a publisher. A device that publishes at random has a
// moderate pause now and then, so those only count twice in a row. With a still longer round trip
// the window costs a few percent at most.
constexpr Milliseconds kNearPause = 10ms;
constexpr Milliseconds kFarPause = 140ms;
constexpr int kWaitingFollows = 2;

// The low bits may match by chance. The publisher is then judged by its next message.
bool has_unsent_ack(const Connection& publisher, const Effects& effects, CommitLevel level) {
  const Lsn released = effects.released.at(level);
  const auto distance = static_cast<std::uint8_t>(publisher.last_ack_lsn - released - 1);
  return distance < effects.next_lsn - released;
}

// A message that was sent before the previous one was acknowledged proves nothing: a device may
// send a few at once and then pause, or a client may keep its window full.
void classify_publisher(const Step& step, Connection& publisher) {
  const BrokerPolicy& policy = step.context.policy;
  const Milliseconds pause = step.pause - policy.window.with_sync;
  int follows = publisher.quick_follow_ups;
  if (pause > kFarPause) {
    follows = 0;
  } else if (!has_unsent_ack(publisher, step.effects, policy.level)) {
    follows = pause <= kNearPause ? kWaitingFollows : std::min(follows + 1, kWaitingFollows);
  }
  publisher.quick_follow_ups = static_cast<std::uint8_t>(follows) & 3U;
  publisher.last_ack_lsn = static_cast<std::uint8_t>(step.effects.next_lsn);
}

}  // namespace

bool may_gather(const Step& step, Connection& publisher, const Message& message) {
  if (message.qos != mqtt::QoS::at_most_once) {
    classify_publisher(step, publisher);
    if (publisher.quick_follow_ups == kWaitingFollows) return false;
  }
  return !step.context.policy.ack.is_immediate(message.topic, publisher.user_name);
}

}  // namespace tandemq
