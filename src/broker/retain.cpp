#include "broker/retain.hpp"

#include "broker/deliver.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kPageTopics = 500;  // Of all walks together: well under a millisecond.

// True if the message may go to the subscription at all.
bool is_wanted(const Step& step, const Connection& connection, const RetainedWalk& walk,
               const Message& message) {
  if (message.expired_at(step.now)) return false;
  if (walk.subscription.options.no_local && message.publisher == connection.client_id) return false;
  return step.context.policy.access->may_receive(connection.identity(), message.topic);
}

// Sends messages of at most this number of topics, and returns how many there were.
std::size_t send_page(Step& step, Connection& connection, const std::string& filter,
                      RetainedWalk& walk, std::size_t topics) {
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, walk.cursor, topics, found);
  for (const TopicTree::Found& topic : found) {
    const MessageRef message = step.state.retained(topic.value);
    if (!is_wanted(step, connection, walk, *message)) continue;
    const Session& session = *step.state.session(connection.session);
    const auto qos = std::min<std::uint8_t>(walk.subscription.options.qos,
                                            static_cast<std::uint8_t>(message->qos));
    if (qos > 0 && is_full(step.context, session, message->size())) {
      if (session.outgoing.queued_count() > 0) {
        walk.cursor = {std::string(topic.topic), false};  // It continues when the queue is empty.
        return found.size();
      }
      step.drop(DropReason::queue_full, connection.client_id, message);  // It never fits.
      continue;
    }
    SubscriptionIds ids;
    if (walk.subscription.identifier != 0) ids.push_back(walk.subscription.identifier);
    assign(step, session, message, {static_cast<mqtt::QoS>(qos), true, 0, std::move(ids)});
  }
  return found.size();
}

// Of a session whose client is away, Deadlines::watched holds the walks that its connection has
// left, as a filter and the topic where the walk continues. They need no timer.
Due left_walk(SessionId session, const std::string& filter, const std::string& from) {
  return {Due::Kind::retained, index(session), filter + '\0' + from};
}

RetainedWalks take_left_walks(Step& step, SessionId session) {
  RetainedWalks walks;
  auto& watched = step.context.deadlines.watched;
  auto place = watched.lower_bound({Due::Kind::retained, index(session), {}});
  while (place != watched.end() && place->first.kind == Due::Kind::retained &&
         place->first.subject == index(session)) {
    const std::string& name = place->first.name.text();
    const std::string filter = name.substr(0, name.find('\0'));
    const Subscription* subscription = step.state.subscriptions().find(filter, session);
    if (subscription != nullptr)
      walks.emplace(filter, RetainedWalk{*subscription, {name.substr(filter.size() + 1), false}});
    place = watched.erase(place);
  }
  return walks;
}

}  // namespace

Limit retain_obstacle(const BrokerContext& context, std::string_view topic, std::size_t size) {
  const LimitsConfig& limits = context.policy.config.limits;
  const State& state = context.state;
  const bool crowded = state.retained_topics().size() >= limits.retained_messages_max;
  const bool large = state.retained_bytes() + size > limits.retained_bytes_max;
  if (!crowded && !large) return Limit::count;
  // A message that replaces another one gets its room.
  const MessageRef before = state.find_retained(topic);
  if (crowded && !before) return Limit::retained_messages_max;
  const std::uint64_t rest = state.retained_bytes() - (before ? before->size() : 0);
  const bool shrinks = before && size <= before->size();
  return large && !shrinks && rest + size > limits.retained_bytes_max ? Limit::retained_bytes_max
                                                                      : Limit::count;
}

std::string_view full_text(Limit limit) {
  return limit == Limit::retained_bytes_max ? "limits.retained_bytes_max is reached"
                                            : "limits.retained_messages_max is reached";
}

void add_retained(Step& step, Connection& connection, std::string_view filter,
                  const Subscription& subscription) {
  if (step.state.retained_topics().size() == 0) return;
  if (!connection.walks) connection.walks = std::make_unique<RetainedWalks>();
  connection.walks->insert_or_assign(std::string(filter), RetainedWalk{subscription, {}});
}

void continue_retained(Step& step, Connection& connection) {
  if (!connection.walks || !connection.page_sent) return;
  const Session& session = *step.state.session(connection.session);
  std::size_t looked_at = 0;
  while (!connection.walks->empty() && session.outgoing.queued_count() == 0) {
    const auto first = connection.walks->begin();
    // A walk that finds nothing costs time, too: a client may subscribe to 100,000 filters at once.
    looked_at += 1 + send_page(step, connection, first->first, first->second,
                               kPageTopics - std::min(looked_at, kPageTopics - 1));
    const bool done = first->second.cursor.done;
    if (done) connection.walks->erase(first);
    if (done && looked_at < kPageTopics && !step.must_yield()) continue;
    if (connection.walks->empty()) break;
    // The next page follows when the client has received this one.
    connection.page_sent = false;
    return step.send(connection, NotifyWhenSent{});
  }
  if (connection.walks->empty()) connection.walks.reset();
}

void suspend_retained(Step& step, Connection& connection) {
  if (!connection.walks) return;
  const bool lasts = connection.session_expiry_s > 0;  // Else the session ends now.
  for (const auto& [filter, walk] : *connection.walks)
    if (lasts && !walk.cursor.done)
      step.context.deadlines.watched.emplace(
          left_walk(connection.session, filter, walk.cursor.from), Instant::never());
  connection.walks.reset();
}

void resume_retained(Step& step, Connection& connection) {
  RetainedWalks walks = take_left_walks(step, connection.session);
  if (walks.empty()) return;
  connection.walks = std::make_unique<RetainedWalks>(std::move(walks));
  continue_retained(step, connection);
}

void forget_retained(Step& step, SessionId session) {
  take_left_walks(step, session);
}

void end_retained(Connection& connection, std::string_view filter) {
  if (!connection.walks) return;
  const auto found = connection.walks->find(filter);
  if (found != connection.walks->end()) connection.walks->erase(found);
}

void expire_retained(Step& step, std::string_view topic) {
  const MessageRef message = step.state.find_retained(topic);
  if (!message) return;
  if (message->expired_at(step.now)) return step.apply(RetainedCleared{std::string(topic)});
  step.watch(message->expires_at, {Due::Kind::retained, 0, std::string(topic)});
}

}  // namespace tandemq
