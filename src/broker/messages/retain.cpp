#include "broker/messages/retain.hpp"

#include "broker/messages/deliver.hpp"
#include "broker/telemetry/client_events.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace tandemq {
namespace {

// Returns whether an unfinished walk belongs to a QoS 0 entry that `subscription` has replaced
// within one SUBSCRIBE. No other subscription with this option has a walk.
bool is_qos0_fetch(const Subscription& subscription) {
  return subscription.options.retain_handling == RetainHandling::do_not_send;
}

// Begins the walk of the entry that followed a QoS 0 fetch, which MQTT 3 cannot decline.
void repeat_after_qos0_fetch(Step& step, const Connection& connection, const std::string& filter) {
  if (!connection.bridge || connection.version == mqtt::Version::v5) return;
  Subscription subscription = *step.state.subscriptions().find(filter, connection.session);
  if (!is_qos0_fetch(subscription)) return;
  subscription.options.retain_handling = RetainHandling::send;
  step.apply(Subscribed{connection.session, filter, encode_options(subscription.options), 0});
  begin_retained(step, connection.session, filter);
}

constexpr std::size_t kPageTopics = 500;  // The total for all walks, well under a millisecond.
constexpr std::size_t kProbedTopics = 4;  // Enough to see that most filters match nothing.

// Returns whether the message may go to the subscription at all.
bool is_wanted(const Step& step, const Connection& connection, const Subscription& subscription,
               const Message& message) {
  if (step.context.policy.expiry.deadline(message) <= step.now) return false;
  if (subscription.options.no_local && message.client_id() == connection.client_id) return false;
  return step.context.policy.access->may_receive(connection.identity(), message.topic);
}

// Sends the messages of at most `topics` topics, as far as pace() allows. Moves the cursor, and
// returns the number of topics that were found.
std::size_t send_page(Step& step, Connection& connection, const std::string& filter,
                      TopicCursor& cursor, std::size_t topics) {
  const Session& session = *step.state.session(connection.session);
  const DeniedSubscriptions::Filters* denied = step.context.policy.denied.of(step, session);
  if (denied != nullptr && std::binary_search(denied->begin(), denied->end(), filter)) {
    step.note_drop(DropReason::not_authorized, 1, connection.client_id, filter);
    report_denied(step, connection.client_id, Action::receive, filter);
    cursor = {{}, true};
    return 0;
  }
  const Subscription subscription = *step.state.subscriptions().find(filter, session.id);
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, cursor, topics, found);
  for (const TopicTree::Found& topic : found) {
    if (!connection.page_sent) {
      cursor = {std::string(topic.topic), false};
      break;
    }
    const MessageRef message = step.state.retained(topic.value);
    if (!is_wanted(step, connection, subscription, *message)) continue;
    auto qos =
        std::min<std::uint8_t>(subscription.options.qos, static_cast<std::uint8_t>(message->qos));
    if (is_qos0_fetch(subscription)) qos = 0;
    if (qos == 0 && connection.origin->bridge) qos = 1;  // See broker/bridging/bridge_retained.hpp.
    if (qos > 0 && is_full(step.context, session, message->size())) {
      if (session.outgoing.queued_count() > 0) {
        cursor = {std::string(topic.topic), false};  // It continues when the queue is empty.
        return found.size();
      }
      step.drop(DropReason::queue_full, connection.client_id, message);  // It never fits.
      continue;
    }
    assign(step, session, message,
           {static_cast<mqtt::QoS>(qos), true, 0, subscription_ids_of(subscription)});
    pace(step, connection, message->size());
  }
  return found.size();
}

}  // namespace

std::optional<Limit> exceeded_retained_limit(const BrokerContext& context, std::string_view topic,
                                             std::size_t size) {
  const LimitsConfig& limits = context.policy.config.limits;
  const State& state = context.state;
  const bool crowded = state.retained_topics().size() >= limits.max_retained_messages;
  const bool large = state.retained_bytes() + size > limits.max_retained_bytes;
  if (!crowded && !large) return std::nullopt;
  // A message that replaces another one gets its room.
  const MessageRef before = state.find_retained(topic);
  if (crowded && !before) return Limit::max_retained_messages;
  const std::uint64_t rest = state.retained_bytes() - (before ? before->size() : 0);
  const bool shrinks = before && size <= before->size();
  if (large && !shrinks && rest + size > limits.max_retained_bytes)
    return Limit::max_retained_bytes;
  return std::nullopt;
}

std::string_view retained_limit_text(Limit limit) {
  return limit == Limit::max_retained_bytes ? "limits.max_retained_bytes is reached"
                                            : "limits.max_retained_messages is reached";
}

void begin_retained(Step& step, SessionId session, const std::string& filter) {
  TopicCursor probe;
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, probe, kProbedTopics, found);
  if (probe.done && found.empty()) return;
  step.apply(RetainedProgress{session, filter, {}, false});
}

void continue_retained(Step& step, Connection& connection) {
  const RetainedWalks* walks = step.state.retained_walks(connection.session);
  if (walks == nullptr || !connection.page_sent || connection.subscribing) return;
  const Session& session = *step.state.session(connection.session);
  for (std::size_t scanned = 0; session.outgoing.queued_count() == 0;) {
    // QoS 0 waits for the record of its page, too. Otherwise a crash would send the page twice.
    if (session.persistent) step.hold_outputs(connection);
    const std::string filter = walks->begin()->first;
    TopicCursor cursor{walks->begin()->second, false};
    // A walk that finds nothing costs time, too: a client may subscribe to 100,000 filters at once.
    scanned += 1 + send_page(step, connection, filter, cursor,
                             kPageTopics - std::min(scanned, kPageTopics - 1));
    step.apply(RetainedProgress{session.id, filter, cursor.from, cursor.done});
    if (cursor.done) repeat_after_qos0_fetch(step, connection, filter);
    walks = step.state.retained_walks(session.id);
    if (walks == nullptr) return;
    if (!cursor.done || !connection.page_sent || scanned >= kPageTopics || step.must_yield())
      return end_page(step, connection);
  }
}

void end_retained(Step& step, SessionId session, const std::string& filter) {
  if (step.state.retained_from(session, filter) != nullptr)
    step.apply(RetainedProgress{session, filter, {}, true});
}

void expire_retained(Step& step, std::string_view topic) {
  const MessageRef message = step.state.find_retained(topic);
  if (!message) return;
  if (step.context.policy.expiry.deadline(*message) > step.now)
    return watch_retained(step, *message);
  step.apply(RetainedCleared{std::string(topic)});
}

void watch_retained(Step& step, const Message& message) {
  step.watch(step.context.policy.expiry.deadline(message), {Due::Kind::retained, 0, message.topic});
}

void review_retained(Step& step, const std::string& from) {
  TopicCursor cursor{from, false};
  std::vector<TopicTree::Found> page;
  step.state.retained_topics().walk(cursor, kPageTopics, page);
  for (const auto& topic : page) watch_retained(step, *step.state.retained(topic.value));
  if (!cursor.done) step.watch(step.now + 1ms, {Due::Kind::expiry_rules, 0, cursor.from});
}

}  // namespace tandemq
