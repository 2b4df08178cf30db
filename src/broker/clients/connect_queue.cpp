#include "broker/clients/connect_queue.hpp"

#include "broker/clients/connect.hpp"
#include "broker/clients/leave.hpp"
#include "broker/sparkplug/sparkplug_takeover.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kConnectsAtOnce = 64;  // About 5 ms.
constexpr std::string_view kGone = "its client disconnected before its CONNECT was processed";

// Returns whether the client has sent anything after its CONNECT that needs a session.
bool has_left_work(const Connection& connection) {
  const auto is_work = [](const mqtt::Packet& packet) {
    return !std::holds_alternative<mqtt::Disconnect>(packet) &&
           !std::holds_alternative<mqtt::Ping>(packet);
  };
  return connection.parked &&
         std::any_of(connection.parked->begin(), connection.parked->end(), is_work);
}

void serve(Step& step, Connection& connection) {
  if (connection.hung_up && !has_left_work(connection))
    return close(step, connection, std::string(kGone));
  const std::unique_ptr<mqtt::Connect> packet = std::move(connection.connect);
  // The broker has caused the wait, so the client's timeout starts again.
  step.context.deadlines.timers.set(step.now + step.context.policy.config.limits.connect_timeout,
                                    {Due::Kind::connect_timeout, number(connection.id), {}});
  connect(step, connection, std::move(*packet));
}

}  // namespace

void receive_connect(Step& step, Connection& connection, mqtt::Connect packet) {
  connection.version = packet.version;  // It may be refused before connect().
  connection.is_awaited_host = claim_host_priority(step.context, packet);
  ConnectQueue& queue = step.context.clients.connect_queue;
  // If the client has hung up, what follows its CONNECT decides whether it is served.
  if (!connection.hung_up && queue.empty() && queue.served < kConnectsAtOnce) {
    ++queue.served;
    return connect(step, connection, std::move(packet));
  }
  if (queue.empty()) step.context.deadlines.timers.set(step.now, {Due::Kind::connects, 0, {}});
  const Session* session = step.state.find_session(packet.client_id);
  const bool subscribes = session != nullptr && !session->filters.empty();
  if (connection.is_awaited_host) {
    queue.subscribers.push_front(connection.id);
  } else {
    (subscribes ? queue.subscribers : queue.others).push_back(connection.id);
  }
  connection.phase = ConnectionPhase::queued;
  connection.connect = std::make_unique<mqtt::Connect>(std::move(packet));
}

void serve_connects(Step& step) {
  ConnectQueue& queue = step.context.clients.connect_queue;
  while (!queue.empty() && queue.served < kConnectsAtOnce) {
    auto& first = queue.subscribers.empty() ? queue.others : queue.subscribers;
    Connection* connection = step.context.clients.connections.find(first.front());
    first.pop_front();
    if (connection == nullptr || connection->phase != ConnectionPhase::queued) continue;
    ++queue.served;
    serve(step, *connection);
    if (step.must_yield()) break;
  }
  if (!queue.empty())
    step.context.deadlines.timers.set(step.now + 1ms, {Due::Kind::connects, 0, {}});
}

void hang_up(Step& step, Connection& connection) {
  connection.hung_up = true;
  const bool logs_in = connection.phase == ConnectionPhase::verifying ||
                       connection.phase == ConnectionPhase::authenticating;
  if (logs_in && !has_left_work(connection)) close(step, connection, std::string(kGone));
}

bool has_given_up(const Connection& connection) {
  return connection.hung_up && !(connection.parked && std::holds_alternative<mqtt::Disconnect>(
                                                          connection.parked->back()));
}

}  // namespace tandemq
