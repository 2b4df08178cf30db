#include "broker/diagnostics/inspect.hpp"

#include "base/fmt.hpp"
#include "config/rule_text.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::size_t kFullestQueues = 5;

ClientReport report_client(const BrokerContext& context, const Session& session,
                           const Connection& connection) {
  ClientReport report;
  report.client_id = session.client_id;
  report.user_name = session.user_name;
  report.address = connection.origin->address;
  report.listener = connection.origin->listener.text();
  report.relayed = connection.origin->relayed;
  report.protocol = mqtt::version_name(connection.version);
  report.connected_at = connection.origin->opened_at;
  report.received_at = connection.received_at;
  if (const TransportLoginRef& login = connection.origin->transport)
    report.certificate_expires_at = login->lifetime.until + context.logins.clock_ahead;
  report.keep_alive_s = connection.keep_alive_s;
  report.session_expiry_s = connection.session_expiry_s;
  report.blocked = connection.blocked;
  report.inflight_count = session.outgoing.inflight_count();
  report.queued_count = session.outgoing.queued_count();
  report.queued_bytes = session.outgoing.queued_bytes();
  report.subscriptions = session.filters.size();
  report.ack = context.policy.ack.of_client(report.listener, connection.user_name);
  report.received_count = connection.received_count;
  report.sent_count = connection.sent_count;
  report.held = connection.held;
  report.throttled_count = connection.extras().pauses.count;
  report.throttled_for = connection.extras().pauses.total;
  const auto will = context.state.wills().find(session.client_id);
  if (connection.will_set && will != context.state.wills().end())
    report.will_topic = will->second.will.message->topic;
  return report;
}

SessionReport report_session(const Session& session) {
  SessionReport report;
  report.client_id = session.client_id;
  report.user_name = session.user_name;
  report.connected = session.connected();
  report.persistent = session.persistent;
  report.expiry_s = session.expiry_s;
  report.opened_at = session.opened_at;
  report.suspended_at = session.suspended_at;
  report.expires_at = session.expires_at();
  report.inflight_count = session.outgoing.inflight_count();
  report.queued_count = session.outgoing.queued_count();
  report.queued_bytes = session.outgoing.queued_bytes();
  report.subscriptions = session.filters.size();
  report.incoming_count = session.incoming.size();
  return report;
}

// Includes the filters, because the caller may search them (admin/handlers/client_filter.hpp).
std::size_t weight_of_session(const Session& session, std::size_t more_bytes) {
  constexpr std::size_t kBytesPerFilter = 64;
  constexpr std::size_t kSearchSpeed = 8;  // A search is this many times faster than a copy.
  return page_weight(session.client_id.size() + session.user_name.size() + more_bytes +
                     session.filters.size() * kBytesPerFilter +
                     session.filter_bytes / kSearchSpeed);
}

// Calls visit(session) for one page. It returns the page_weight() of the rows that it has added.
template <class Visit>
void walk_sessions(const BrokerContext& context, SessionCursor& cursor, Visit visit) {
  const std::size_t end = context.state.session_slots();
  std::size_t rows = 0;
  for (std::size_t visits = 0; visits < kPageVisits && rows < kPageRows; ++visits) {
    if (cursor.next >= end) break;
    const Session* session = context.state.session(static_cast<SessionId>(cursor.next++));
    if (session != nullptr) rows += visit(*session);
  }
  cursor.done = cursor.next >= end;
}

// Returns whether all filters of the session fit into the page. `weight` is the weight of `out`.
bool append_filters(const BrokerContext& context, const Session& session, std::string& after,
                    std::vector<SubscriptionReport>& out, std::size_t& weight) {
  const Connection* connection = context.clients.connections.of(session.id);
  for (auto filter = session.filters.upper_bound(after); filter != session.filters.end();
       ++filter) {
    if (weight >= kPageRows) return false;
    weight += page_weight(session.client_id.size() + filter->size());
    const Subscription* subscription = context.state.subscriptions().find(*filter, session.id);
    out.push_back({session.client_id, *filter, subscription->identifier, subscription->options,
                   is_granted(context, session, connection, Action::subscribe, *filter)});
    after = *filter;
  }
  after.clear();
  return true;
}

}  // namespace

StatusReport inspect_status(const BrokerContext& context, Instant now) {
  const State& state = context.state;
  StatusReport report;
  report.node_id = context.policy.config.node_id;
  report.uptime = now - context.telemetry.started_at;
  report.connections = context.clients.connections.size();
  report.connections_max = context.policy.limits.of(0).max_connections;
  report.sessions = state.session_count();
  report.subscriptions = state.subscriptions().size();
  report.filters = state.subscriptions().counts().filters;
  report.subscription_bytes = state.subscription_bytes();
  report.retained_count = state.retained_topics().size();
  report.retained_bytes = state.retained_bytes();
  report.wills = state.wills().size();
  report.problems = context.telemetry.notes.problems.open_counts();
  report.problems_seen = context.telemetry.notes.problems.seen_counts();
  report.messages_stored = state.message_count();
  report.queued_count = state.queued_count();
  report.deepest_queue = state.deepest_queue();
  report.inflight_count = state.inflight_count();
  report.publishers_blocked = context.backpressure.blocked.size();
  report.level = context.policy.level;
  for (const ListenerConfig& listener : context.policy.config.listeners)
    if (listener.ack)
      report.ack_rules.push_back(fmt::format("{} listener {}", name(*listener.ack), listener.url));
  for (const AckRule& rule : context.policy.config.acks) report.ack_rules.push_back(text_of(rule));
  report.queue_full = context.policy.config.queue_full.usual;
  for (const QueueFullRule& rule : context.policy.config.queue_full.rules)
    report.queue_full_rules.push_back(text_of(rule));
  report.queue_levels = context.telemetry.queue_levels.counts();
  report.fullest_queues = list_fullest_queues(context, now, kFullestQueues);
  report.sinks = inspect_sinks(state);
  report.dropped = context.telemetry.drops.total();
  for (std::size_t i = 0; i < report.drops.size(); ++i)
    report.drops[i] = context.telemetry.drops.count(static_cast<DropReason>(i));
  report.counters = context.telemetry.counters;
  report.logins_waiting = context.logins.waiting();
  report.login_wait = context.logins.longest_wait(now);
  report.logins_known = context.logins.known.valid_count();
  report.password_work = context.policy.access->password_work();
  report.hash_threads = context.logins.hashes.checks_max - 1;  // One check waits for a thread.
  if (const RepeatedLogin* worst = context.logins.repeated.worst(now))
    report.repeated_login = *worst;
  report.limit_hits = context.telemetry.limit_hits.counts();
  report.pressure = context.backpressure.memory.pressure();
  report.publishers_held = context.backpressure.held.size();
  report.memory_max_bytes = context.backpressure.memory.max_bytes();
  return report;
}

std::vector<ClientReport> list_clients(const BrokerContext& context, SessionCursor& cursor) {
  std::vector<ClientReport> clients;
  walk_sessions(context, cursor, [&](const Session& session) -> std::size_t {
    const Connection* connection = context.clients.connections.of(session.id);
    if (connection == nullptr) return 0;
    clients.push_back(report_client(context, session, *connection));
    return weight_of_session(session, clients.back().will_topic.size());
  });
  return clients;
}

std::vector<std::string> list_connected_users(const BrokerContext& context, SessionCursor& cursor) {
  std::vector<std::string> users;
  walk_sessions(context, cursor, [&](const Session& session) -> std::size_t {
    const Connection* connection = context.clients.connections.of(session.id);
    if (connection == nullptr || connection->user_name.empty()) return 0;
    users.push_back(connection->user_name);
    return page_weight(connection->user_name.size());
  });
  return users;
}

std::vector<SessionReport> list_sessions(const BrokerContext& context, SessionCursor& cursor) {
  std::vector<SessionReport> sessions;
  walk_sessions(context, cursor, [&](const Session& session) -> std::size_t {
    sessions.push_back(report_session(session));
    return weight_of_session(session, 0);
  });
  return sessions;
}

std::optional<ClientReport> inspect_client(const BrokerContext& context,
                                           std::string_view client_id) {
  const Session* session = context.state.find_session(client_id);
  const Connection* connection =
      session == nullptr ? nullptr : context.clients.connections.of(session->id);
  if (connection == nullptr) return std::nullopt;
  return report_client(context, *session, *connection);
}

std::optional<SessionReport> inspect_session(const BrokerContext& context,
                                             std::string_view client_id) {
  const Session* session = context.state.find_session(client_id);
  if (session == nullptr) return std::nullopt;
  return report_session(*session);
}

std::vector<SubscriptionReport> list_subscriptions(const BrokerContext& context,
                                                   SubscriptionCursor& cursor) {
  std::vector<SubscriptionReport> subscriptions;
  std::size_t weight = 0;
  walk_sessions(context, cursor.session, [&](const Session& session) {
    const std::size_t before = weight;
    const bool whole = append_filters(context, session, cursor.after, subscriptions, weight);
    if (!whole) --cursor.session.next;  // The next page begins within it.
    return weight - before;
  });
  return subscriptions;
}

std::vector<SubscriptionReport> list_subscriptions_of(const BrokerContext& context,
                                                      std::string_view client_id,
                                                      SubscriptionCursor& cursor) {
  std::vector<SubscriptionReport> subscriptions;
  const Session* session = context.state.find_session(client_id);
  std::size_t weight = 0;
  cursor.session.done =
      session == nullptr || append_filters(context, *session, cursor.after, subscriptions, weight);
  return subscriptions;
}

std::vector<MessageRef> list_retained(const BrokerContext& context, std::string_view filter,
                                      TopicCursor& cursor) {
  std::vector<TopicTree::Found> found;
  context.state.retained_topics().match(filter, cursor, kPageRows, found);
  std::vector<MessageRef> messages;
  messages.reserve(found.size());
  for (const TopicTree::Found& topic : found)
    messages.push_back(context.state.retained(topic.value));
  return messages;
}

std::vector<DeliveryReport> peek_queue(const Session& session, std::size_t skip,
                                       std::size_t limit) {
  const Outgoing& outgoing = session.outgoing;
  std::vector<DeliveryReport> deliveries;
  const std::size_t begin = std::min(skip, outgoing.size());
  const std::size_t end = begin + std::min({limit, kPageRows, outgoing.size() - begin});
  for (std::size_t i = begin; i < end; ++i) {
    const Delivery delivery = outgoing[i];
    deliveries.push_back({delivery.sequence, delivery.phase, delivery.packet_id, delivery.qos,
                          delivery.message_id(), delivery.message()});
  }
  return deliveries;
}

}  // namespace tandemq
