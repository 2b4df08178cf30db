#include "broker/messages/route.hpp"

#include "broker/bridging/bridge_retained.hpp"
#include "broker/bridging/site.hpp"
#include "broker/bridging/site_retained.hpp"
#include "broker/clients/will.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/queue_room.hpp"
#include "broker/messages/share.hpp"
#include "broker/sparkplug/sparkplug.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/problem_notes.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

// Raises QoS 0 to 1 for a bridge: for retained messages (broker/bridging/bridge_retained.hpp), and
// with queue.qos0 for all, so that its window also paces the backlog. It does not while the disk is
// full, because the message would be refused and local clients would not get it either.
void raise_qos(Step& step, Target& target, bool retain) {
  const BridgeSet* const bridge = step.state.bridge_of(*target.session);
  if (bridge == nullptr || (!bridge->queue_qos0 && !retain) || step.context.backpressure.disk_low)
    return;
  target.qos = 1;
  target.supersedes = !bridge->queue_qos0;
  step.context.routing.qos_raised = true;
}

// Chooses the sessions whose subscriptions match.
void choose_targets(Step& step, const Publication& publication) {
  BrokerContext& context = step.context;
  const Message& message = *publication.message;
  const auto qos = static_cast<std::uint8_t>(message.qos);
  context.routing.targets.clear();
  context.routing.qos_raised = false;
  step.state.subscriptions().match(message.topic, context.routing.matches);
  for (const Subscription& subscription : context.routing.matches.direct) {
    const bool own = subscription.session == publication.publisher;
    if (own && subscription.options.no_local) continue;
    context.routing.targets.add(subscription, qos);
    if (!own) continue;
    if (Connection* connection = context.clients.connections.of(subscription.session))
      note_echo(step, *connection, message);
  }
  for (const Matches::Group& group : context.routing.matches.groups) {
    const SharedChoice choice =
        choose_member(step, group.key, *group.members, {&message, message.size(), message.qos});
    const Subscription& taker = choice ? *choice.member : group.members->front();
    Target& target = context.routing.targets.add_shared(taker, qos, group.key);
    target.denied = !choice;
    target.granted = choice && choice.availability != Availability::denied;
  }
  for (Target& target : context.routing.targets.list()) {
    target.session = step.state.session(target.session_id);
    target.connection = context.clients.connections.of(target.session_id);
    if (target.session->bridge && target.qos == 0) raise_qos(step, target, message.retain);
  }
}

// Uses the sessions that matched, and were allowed to read the topic, when the route was granted.
void use_route_targets(Step& step, const FastRoute& route) {
  step.context.routing.targets.clear();
  step.context.routing.qos_raised = false;
  for (const FastRoute::Receiver& receiver : route.receivers) {
    Target& target = step.context.routing.targets.list().emplace_back();
    target.session_id = receiver.session;
    target.session = step.state.session(receiver.session);
    target.connection = step.context.clients.connections.of(receiver.session);
    target.qos = receiver.qos;
    if (!receiver.subscription_ids.empty()) target.subscription_ids = receiver.subscription_ids;
  }
}

// Limits the target to those of its subscriptions that the access rules grant.
void narrow(Step& step, const Publication& publication, Target& target) {
  if (target.share != 0) return;  // choose_member() has checked it.
  const Session& session = *target.session;
  const DeniedSubscriptions::Filters* denied = step.context.policy.denied.of(step, session);
  if (denied == nullptr) return;
  const Message& message = *publication.message;
  const auto concerns = [&](const std::string& filter) {
    return !is_shared(filter) && matches(filter, message.topic);
  };
  if (std::none_of(denied->begin(), denied->end(), concerns)) return;
  Target left;
  left.denied = true;
  for (const std::string& filter : session.filters) {
    if (!concerns(filter) || std::binary_search(denied->begin(), denied->end(), filter)) continue;
    const Subscription& subscription = *step.state.subscriptions().find(filter, session.id);
    if (subscription.options.no_local && session.id == publication.publisher) continue;
    left.denied = false;
    left.join(subscription, static_cast<std::uint8_t>(message.qos));
  }
  target.denied = left.denied;
  target.qos = left.qos;
  target.retain_as_published = left.retain_as_published;
  target.subscription_ids = std::move(left.subscription_ids);
}

// A receiver that must not get the message. Its drop is recorded once the message is accepted,
// because one that waits for room is routed again.
struct Excluded {
  const Session* session = nullptr;
  DropReason reason{};
  bool audited = false;
};

void exclude_unreadable(Step& step, const Publication& publication,
                        std::vector<Excluded>& excluded) {
  if (!step.context.policy.access->has_rules()) return;
  const Message& message = *publication.message;
  auto& targets = step.context.routing.targets.list();
  for (Target& target : targets) narrow(step, publication, target);
  std::erase_if(targets, [&](const Target& target) {
    const Session& session = *target.session;
    if (!target.denied && (target.granted || is_granted(step.context, session, target.connection,
                                                        Action::receive, message.topic)))
      return false;
    excluded.push_back({&session, DropReason::not_authorized, !target.denied});
    return true;
  });
}

// The bridge of another tandemq would discard further copies, and MQTT 3 cannot tell them apart.
// While a bridge is away, only the options of its subscriptions show what it is.
bool wants_one_copy(const Target& target, const SubscriptionOptions& options) {
  if (target.connection == nullptr) return options.no_local && options.retain_as_published;
  return target.connection->is_tandemq_bridge || !target.connection->is_v5();
}

// [MQTT-3.3.4-5]: a copy for each Subscription Identifier, as Mosquitto sends them. One copy with
// all identifiers is allowed, too, but Node-RED discards it (see findings/). The first copy keeps
// the highest QoS [MQTT-3.3.4-2]. A queue with room for one copy takes all: they share their body.
void split_by_identifier(Step& step, const Message& message) {
  constexpr std::size_t kCopiesMax = 16;  // A client with more gets one copy with all identifiers.
  auto& targets = step.context.routing.targets.list();
  struct Split {
    std::size_t first = 0;  // Its index in `targets`.
    SubscriptionIds left;   // The identifiers that have no copy yet.
  };
  std::map<SessionId, Split> splits;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    SubscriptionIds& ids = targets[i].subscription_ids;
    if (ids.size() < 2 || ids.size() > kCopiesMax) continue;
    splits[targets[i].session_id] = {i, std::exchange(ids, {})};
    targets[i].retain_as_published = false;  // Each copy gets the flag from its own subscriptions.
  }
  if (splits.empty()) return;
  std::vector<Subscription> matched;
  for (const Subscription& one : step.context.routing.matches.direct)
    if (one.identifier != 0 && splits.contains(one.session)) matched.push_back(one);
  std::stable_sort(matched.begin(), matched.end(),
                   [](const auto& a, const auto& b) { return a.options.qos > b.options.qos; });
  for (const Subscription& one : matched) {
    const auto split = splits.find(one.session);
    if (split == splits.end() || std::erase(split->second.left, one.identifier) == 0) continue;
    Target& first = targets[split->second.first];
    if (first.subscription_ids.empty() || wants_one_copy(first, one.options)) {
      first.join(one, static_cast<std::uint8_t>(message.qos));
      continue;
    }
    Target copy;
    copy.session_id = first.session_id;
    copy.session = first.session;
    copy.connection = first.connection;
    copy.join(one, static_cast<std::uint8_t>(message.qos));
    targets.push_back(std::move(copy));
  }
}

// Excludes the targets whose Maximum Packet Size is too small [MQTT-3.1.2-24]. This happens before
// the message has an id, because the log must not hold it for them.
void exclude_too_large(Step& step, const Message& message, std::vector<Excluded>& excluded) {
  std::erase_if(step.context.routing.targets.list(), [&](const Target& target) {
    if (target.connection == nullptr ||
        fits(*target.connection, message, static_cast<mqtt::QoS>(target.qos),
             target.subscription_ids))
      return false;
    excluded.push_back({target.session, DropReason::packet_too_large});
    return true;
  });
}

void record_drops(Step& step, const Message& message, const std::vector<Excluded>& excluded) {
  const MessageRef copy = std::make_shared<Message>(message);  // The message gets its id later.
  constexpr std::size_t kDenialsMax = 16;  // More would only evict each other from `problems`.
  std::size_t denials = 0;
  for (const Excluded& one : excluded) {
    if (one.audited) audit_receive_denied(step, *one.session, message.topic);
    if (one.reason == DropReason::not_authorized && ++denials <= kDenialsMax)
      note_denied(step, one.session->client_id, "receive", message.topic);
    step.drop(one.reason, one.session->client_id, copy);
  }
}

// QoS 0 is queued for an absent client only if mqtt.queue_qos0 is set.
bool must_store(const BrokerContext& context, const Target& target) {
  return target.session->persistent && (target.qos > 0 || context.policy.config.mqtt.queue_qos0);
}

// Returns whether the message can go neither to a queue nor to the log.
bool is_only_forwarded(const BrokerContext& context, const Message& message) {
  return message.qos == mqtt::QoS::at_most_once && !message.retain &&
         !context.policy.config.mqtt.queue_qos0 && !context.routing.qos_raised;
}

bool takes_queue_room(const BrokerContext& context, const Target& target) {
  if (sends_at_once(*target.session, target.connection, static_cast<mqtt::QoS>(target.qos)))
    return false;
  return target.qos > 0 || must_store(context, target);
}

// Makes room in full queues, and marks the targets that have none. Returns true if there are any.
bool mark_full(Step& step, const Message& message) {
  BrokerContext& context = step.context;
  bool any = false;
  if (is_only_forwarded(context, message)) return any;
  std::size_t removals = kRemovedMax;
  for (Target& target : context.routing.targets.list()) {
    const Session& session = *target.session;
    if (!takes_queue_room(context, target)) continue;
    context.telemetry.queue_levels.note(session, queue_limits(context, session), message.size());
    if (!is_full(context, session, message.size())) continue;
    // A site that cannot be reached must not stop the clients of this one.
    const bool drops_oldest = session.bridge || context.policy.queue_full.of_topic(message.topic) ==
                                                    QueueFull::drop_oldest;
    target.full = !make_room(step, session, message.size(), drops_oldest, removals);
    any = any || target.full;
  }
  return any;
}

bool needs_log(Step& step, const Message& message, bool retains) {
  if (is_only_forwarded(step.context, message)) return false;
  if (retains && !message.payload.empty()) return true;
  const auto& targets = step.context.routing.targets.list();
  return std::any_of(targets.begin(), targets.end(), [&](const Target& target) {
    const bool away = target.connection == nullptr;
    return !target.full && (target.qos > 0 || away) && must_store(step.context, target);
  });
}

// Sets the retained message, or removes it for an empty payload: [MQTT-3.3.1-5] to [MQTT-3.3.1-8].
void keep_retained(Step& step, const Message& message) {
  if (!message.payload.empty()) {
    step.apply(RetainedSet{message.id});
    step.watch(message.expires_at, {Due::Kind::retained, 0, message.topic});
  } else if (step.state.retained_topics().find(message.topic)) {
    step.apply(RetainedCleared{message.topic});
  } else if (message.qos != mqtt::QoS::at_most_once) {
    step.wait_for_log();  // A message of QoS 0 may have removed it, in a record that is not synced.
  }
}

void assign_targets(Step& step, const MessageRef& message, const Publication& publication) {
  step.begin_routing(*message, publication.publisher, publication.packet_id, publication.dup);
  for (Target& target : step.context.routing.targets.list()) {
    if (target.full) {
      step.drop(DropReason::queue_full, target.session->client_id, message);
      continue;
    }
    if (target.supersedes) supersede_retained(step, *target.session, *message);
    // [MQTT-3.3.1-12] without Retain As Published the flag is cleared.
    const bool retain = target.retain_as_published && message->retain;
    assign(step, *target.session, target.connection, message,
           {static_cast<mqtt::QoS>(target.qos), retain, target.share,
            std::move(target.subscription_ids)});
  }
  step.end_routing();
}

// The broker must see each of these messages, so they get no route.
bool is_sparkplug_event(std::string_view topic) {
  using Type = SparkplugTopic::Type;
  const Type type = parse_sparkplug(topic).type;
  return type != Type::none && type != Type::ndata && type != Type::ddata && type != Type::dcmd;
}

// A bridge that reconnects may send back the retained messages that it has got from here.
bool is_echo(const Step& step, const Publication& publication) {
  if (publication.sender == nullptr || !publication.sender->bridge) return false;
  const MessageRef before = step.state.find_retained(publication.message->topic);
  return before != nullptr && before->payload == publication.message->payload;
}

// Returns whether any target has room. If not, another path may bring the message again later.
bool reaches_any(BrokerContext& context) {
  const auto& targets = context.routing.targets.list();
  return std::any_of(targets.begin(), targets.end(),
                     [](const Target& target) { return !target.full; });
}

void meter_message(Step& step, const Publication& publication, std::size_t receivers) {
  TopicMeter& meter = step.context.telemetry.topic_meter;
  const Message& message = *publication.message;
  meter.add({message.topic, message.payload, message.payload.size(), receivers}, step.now);
  for (TopicTap* const tap : meter.taps()) {
    if (!tap->wants(message.topic)) continue;
    const Connection* const sender = publication.sender;
    tap->put(message, message.payload.size(), sender ? sender->client_id : message.client_id(), 1,
             step.now);
  }
}

}  // namespace

Routed route(Step& step, Publication& publication) {
  const bool is_known = publication.route != nullptr;
  if (is_known) {
    use_route_targets(step, *publication.route);
  } else {
    choose_targets(step, publication);
  }
  const std::vector<Target>& targets = step.context.routing.targets.list();
  Message& taken = *publication.message;
  std::vector<Excluded> excluded;
  if (!is_known) exclude_unreadable(step, publication, excluded);
  const bool matched = !targets.empty();
  if (!is_known && publication.publisher != SessionId::none)
    step.context.telemetry.unmatched.note(taken.topic, matched);
  if (!is_known && step.context.routing.matches.direct.size() > 1) split_by_identifier(step, taken);
  exclude_too_large(step, taken, excluded);
  if (publication.ring_entry != nullptr)
    for (const Session* bridge : withhold_from_rings(step, taken, *publication.ring_entry))
      excluded.push_back({bridge, DropReason::bridge_loop});
  if (publication.busy_publisher != nullptr)
    grant_route(
        step, *publication.busy_publisher, taken,
        excluded.empty() && !is_sparkplug_event(taken.topic) &&
            (taken.qos != mqtt::QoS::at_most_once || is_only_forwarded(step.context, taken)));
  const bool retains = taken.retain && !is_outdated(step, taken, publication.publisher);
  // Before mark_full(), which may drop messages to make room. A will was accepted earlier.
  if (step.context.backpressure.disk_low && !taken.is_will() && needs_log(step, taken, retains))
    return Routed::disk_full;
  const bool full = mark_full(step, taken);
  if (full && publication.may_wait) {
    const QueueFull policy = step.context.policy.queue_full.of_topic(taken.topic);
    if (policy == QueueFull::reject || policy == QueueFull::block) return Routed::queue_full;
  }

  if (!excluded.empty()) record_drops(step, taken, excluded);
  if (step.context.telemetry.topic_meter.active(step.now))
    meter_message(step, publication, targets.size());
  const bool logged = needs_log(step, taken, retains);
  if (logged) taken.id = step.state.next_message_id();
  if (retains) outdate_retained(step, taken);
  const bool is_new_value = retains && !taken.is_will() && !is_echo(step, publication);
  const MessageRef message = std::move(publication.message);
  if (message->id != MessageId::none) step.apply(MessageStored{message});
  if (retains) keep_retained(step, *message);
  if (publication.site_digest && (message->retain || reaches_any(step.context)))
    remember_site_message(step, *publication.site_digest, *message, publication.publisher);
  if (!step.context.sites.own.empty()) note_departure(step, *message, publication.publisher);
  assign_targets(step, message, publication);
  if (is_new_value) drop_waiting_retained(step, message->topic);
  if (may_be_sparkplug(message->topic) && !publication.is_repeated_death)
    note_sparkplug_message(step, publication.sender, *message);
  return full ? Routed::partly_dropped : matched ? Routed::delivered : Routed::no_subscribers;
}

}  // namespace tandemq
