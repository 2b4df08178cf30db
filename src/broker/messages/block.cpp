#include "broker/messages/block.hpp"

#include "broker/clients/leave.hpp"
#include "broker/handle.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kParkedMax = 100;
constexpr std::size_t kParkedBytes = 65'536;

bool is_much_parked(const Connection& connection) {
  if (!connection.parked) return false;
  // The message that has no room does not count, however large it is.
  const std::size_t first = connection.blocked ? 1 : 0;
  if (connection.parked->size() > first + kParkedMax) return true;
  std::size_t bytes = 0;
  for (std::size_t i = first; i < connection.parked->size() && bytes <= kParkedBytes; ++i)
    if (const auto* publish = std::get_if<mqtt::Publish>(&(*connection.parked)[i]))
      bytes += publish->topic.size() + publish->payload.size() +
               publish->properties.list().size() * sizeof(mqtt::Property) +
               mqtt::properties_size(publish->properties);
  return bytes > kParkedBytes;
}

// Stops reading from the connection while much is parked.
void bound_parked(Step& step, Connection& connection) {
  const bool read_paused = is_much_parked(connection);
  if (connection.read_paused == read_paused) return;
  connection.read_paused = read_paused;
  if (!read_paused) connection.received_at = step.now;  // It may have sent something meanwhile.
  if (!connection.held) step.send(connection, ReadFrom{!read_paused});
}

void retry_publisher(Step& step, ConnectionId id) {
  Connection* connection = step.context.clients.connections.find(id);
  if (connection == nullptr || !connection->blocked) return;
  const std::size_t parked = connection->parked->size();
  connection->blocked = false;
  unblock(step, *connection);
  if (connection->blocked) {
    // Another packet waits now, so the publisher makes progress.
    if (connection->parked->size() < parked) connection->waits_since = step.now;
  } else if (connection->phase == ConnectionPhase::ready) {
    connection->waits_since = Instant::never();
  }
}

}  // namespace

bool must_wait(const Connection& connection, const mqtt::Packet& packet) {
  if (connection.subscribing) return true;
  if (!connection.blocked) return false;
  if (std::holds_alternative<mqtt::Publish>(packet)) return true;
  const auto* ack = std::get_if<mqtt::Ack>(&packet);
  if (ack == nullptr || ack->type != mqtt::PacketType::pubrel) return false;
  return std::any_of(connection.parked->begin(), connection.parked->end(),
                     [&](const mqtt::Packet& parked) {
                       const auto* publish = std::get_if<mqtt::Publish>(&parked);
                       return publish != nullptr && publish->qos == mqtt::QoS::exactly_once &&
                              publish->packet_id == ack->packet_id;
                     });
}

void park(Step& step, Connection& connection, mqtt::Packet packet) {
  if (!connection.parked) connection.parked = std::make_unique<std::deque<mqtt::Packet>>();
  connection.parked->push_back(std::move(packet));
  bound_parked(step, connection);
}

void block(Step& step, Connection& connection, mqtt::Packet packet) {
  if (!connection.parked) connection.parked = std::make_unique<std::deque<mqtt::Packet>>();
  connection.parked->push_front(std::move(packet));
  if (connection.blocked) return;
  connection.blocked = true;
  step.context.backpressure.blocked.push_back(connection.id);
  bound_parked(step, connection);
  const bool waits_already = !connection.waits_since.is_never();  // It has just been tried again.
  if (waits_already) return;
  connection.waits_since = step.now;
  ++step.context.telemetry.counters.publishers_blocked;
  if (connection.block_timer) return;
  connection.block_timer = true;
  step.context.deadlines.timers.set(step.now + step.context.policy.config.limits.block_timeout,
                                    {Due::Kind::blocked, number(connection.id), {}});
}

void unblock(Step& step, Connection& connection) {
  const auto has_next = [&connection] {
    return connection.parked && !connection.parked->empty() && !connection.blocked &&
           !connection.subscribing;
  };
  while (has_next()) {
    mqtt::Packet packet = std::move(connection.parked->front());
    connection.parked->pop_front();
    handle(step, connection, std::move(packet));
    if (!has_next() || !step.must_yield()) continue;
    step.context.ongoing.deferred.emplace_back([id = connection.id](Step& later) {
      if (Connection* same = later.context.clients.connections.find(id)) unblock(later, *same);
    });
    return;
  }
  if (connection.parked && connection.parked->empty()) connection.parked.reset();
  if (connection.phase == ConnectionPhase::ready) bound_parked(step, connection);
}

void retry_blocked(Step& step) {
  if (!step.context.ongoing.deferred.empty()) return;  // Earlier retries may still be deferred.
  if (!std::exchange(step.context.backpressure.room_made, false)) return;
  for (const ConnectionId id : std::exchange(step.context.backpressure.blocked, {}))
    step.run_or_defer([id](Step& later) { retry_publisher(later, id); });
}

void forget_parked(Step& step, Connection& connection) {
  const auto parked = std::move(connection.parked);
  if (!connection.blocked) return;
  connection.blocked = false;
  std::erase(step.context.backpressure.blocked, connection.id);
  for (mqtt::Packet& packet : *parked) {
    auto* publish = std::get_if<mqtt::Publish>(&packet);
    if (publish == nullptr || publish->qos != mqtt::QoS::at_most_once) continue;
    step.note_drop(DropReason::queue_full, 1, connection.client_id, publish->topic,
                   "the connection ended while the message had to wait");
  }
}

}  // namespace tandemq
