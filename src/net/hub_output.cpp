// The hub's output path: from the core's outputs to bytes in an outbox, and on to the socket.
#include "base/ensure.hpp"
#include "base/prefetch.hpp"
#include "mqtt/encode.hpp"
#include "net/hub.hpp"
#include "net/mount_point.hpp"
#include "net/websocket/websocket_stream.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kShareBytes = 2'048;    // Payloads this large are referenced, not copied.
constexpr std::size_t kFlushBytes = 131'072;  // This much output is sent before the turn ends.
constexpr Seconds kCloseMax = 1s;  // The time for a peer to read our last packet and close.

}  // namespace

void Hub::execute(Outputs&& outputs) {
  for (Output& output : outputs.list) {
    ClientSocket* socket = find(output.connection);
    if (socket != nullptr && socket->phase == ClientSocket::Phase::serving)
      execute(*socket, output, outputs);
  }
  if (!in_turn_ && !(dirty_.empty() && dropped_.empty())) schedule_turn();
}

void Hub::execute(ClientSocket& socket, Output& output, const Outputs& outputs) {
  if (const auto* delivery = std::get_if<Deliver>(&output.action)) {
    if (delivery->body + 4 < outputs.bodies.size()) {
      prefetch(outputs.bodies[delivery->body + 4].get());
      prefetch_bytes(outputs.bodies[delivery->body + 2]->payload);
    }
    deliver(socket, *delivery, outputs.bodies[delivery->body]);
  } else if (const auto* ack = std::get_if<mqtt::Ack>(&output.action)) {
    send_ack(socket, *ack);
  } else if (const auto* packet = std::get_if<OtherPacket>(&output.action)) {
    send_packet(socket, **packet);
  } else if (const auto* accepted = std::get_if<Accepted>(&output.action)) {
    ENSURE(accepted->version == socket.inbox.version(), "both sides have read the same CONNECT");
    if (accepted->max_topic_alias > 0)
      socket.aliases = std::make_unique<mqtt::OutboundAliases>(accepted->max_topic_alias);
    socket.inflight_max = accepted->inflight_max;
    socket.is_sink = accepted->is_sink;
    if (accepted->logged_in) {
      hold(socket, 0);
      socket.logged_in = true;
    }
    if (!socket.connect_responded) {
      socket.connect_responded = true;
      update_interest(socket);
    }
  } else if (const auto* reading = std::get_if<ReadFrom>(&output.action)) {
    socket.may_read = reading->enabled;
    update_interest(socket);
  } else if (std::holds_alternative<NotifyWhenSent>(output.action)) {
    socket.notify = true;
    socket.outbox.mark();
    mark_dirty(socket);
  } else if (auto* close = std::get_if<Close>(&output.action)) {
    begin_close(socket, std::move(close->cause));
  } else if (auto* route = std::get_if<RouteRef>(&output.action)) {
    fast_path_.add(socket, std::move(*route), limits_by_listener_.of(socket.listener).mount_point);
  }
}

void Hub::deliver(ClientSocket& socket, const Deliver& delivery, const MessageRef& message) {
  mqtt::PublishParts parts;
  parts.topic = message->topic;
  parts.payload = message->payload;
  parts.forwarded = message->forwarded;
  parts.qos = delivery.qos;
  parts.retain = delivery.retain;
  parts.dup = delivery.dup;
  parts.packet_id = delivery.packet_id;
  if (delivery.expiry_s != Deliver::kNoExpiry) parts.expiry_s = delivery.expiry_s;
  parts.subscription_ids = delivery.subscription_ids;
  send_publish(socket, parts, message);
}

void Hub::send_publish(ClientSocket& socket, mqtt::PublishParts& parts, const MessageRef& message) {
  if (socket.output_lost) return;
  const std::size_t size_before = socket.outbox.size();
  if (parts.qos == mqtt::QoS::at_most_once && size_before > outbox_max(socket)) {
    OutboxDropped& dropped = dropped_[socket.id];
    dropped.connection = socket.id;
    dropped.topic = parts.topic;
    ++dropped.count;
    return;
  }
  if (const std::string& mount_point = limits_by_listener_.of(socket.listener).mount_point;
      !mount_point.empty())
    parts.topic = without_mount_point(parts.topic, mount_point);
  if (socket.aliases) {
    const auto choice = socket.aliases->choose(parts.topic);
    parts.topic_alias = choice.alias;
    if (choice.known) parts.topic = {};  // [MQTT-3.3.2-12]
  }
  std::string& tail = socket.outbox.tail(pool_);
  if (parts.payload.size() < kShareBytes || !message) {  // The fast path has no message.
    mqtt::encode_publish(parts, socket.inbox.version(), tail);
    socket.outbox.written();
  } else {
    mqtt::encode_publish_head(parts, socket.inbox.version(), tail);
    socket.outbox.written();
    socket.outbox.add_shared(message);
  }
  bound_output(socket, size_before);
}

void Hub::send_ack(ClientSocket& socket, const mqtt::Ack& ack) {
  if (socket.output_lost) return;
  const std::size_t size_before = socket.outbox.size();
  mqtt::encode_ack(ack, socket.inbox.version(), socket.outbox.tail(pool_));
  socket.outbox.written();
  bound_output(socket, size_before);
}

void Hub::send_packet(ClientSocket& socket, const mqtt::Packet& packet) {
  if (socket.output_lost) return;
  const std::size_t size_before = socket.outbox.size();
  mqtt::encode(packet, socket.inbox.version(), socket.outbox.tail(pool_));
  socket.outbox.written();
  bound_output(socket, size_before);
}

void Hub::bound_output(ClientSocket& socket, std::size_t size_before) {
  add_to(counters_.packets_sent, 1);
  // One packet of any size may always be in transit, so only the output beyond it counts.
  if (size_before > outbox_max(socket) && !socket.overflowed &&
      socket.outbox.owned_size() > 2 * outbox_max(socket)) {
    socket.overflowed = true;
    add_event(OutboxOverflowed{socket.id});
  }
  if (socket.send_waiting) return;
  if (socket.outbox.size() >= kFlushBytes) return flush(socket);
  mark_dirty(socket);
}

void Hub::mark_dirty(ClientSocket& socket) {
  if (socket.dirty || socket.send_waiting) return;
  socket.dirty = true;
  dirty_.push_back(socket.id);
}

void Hub::begin_close(ClientSocket& socket, std::string reason, std::uint16_t websocket_code) {
  if (socket.websocket) socket.websocket->output.close(websocket_code);
  socket.phase = ClientSocket::Phase::flushing;
  hold(socket, 0);
  socket.ending = std::make_unique<ClientSocket::Ending>(
      ClientSocket::Ending{Clock::now() + kCloseMax, std::move(reason)});
  watch(socket);
  mark_dirty(socket);  // The flush continues the close.
}

void Hub::flush(ClientSocket& socket) {
  std::uint64_t bytes = 0;
  const ClientSocket::SendResult result = socket.send(pool_, bytes);
  add_to(counters_.bytes_sent, bytes);
  switch (result) {
    case ClientSocket::SendResult::all_sent:
      return all_sent(socket);
    case ClientSocket::SendResult::failed:
      return lose_output(socket);
    case ClientSocket::SendResult::blocked:
      if (bytes > 0 || !socket.send_waiting) socket.progress_at = Clock::now();
      socket.send_waiting = true;
      notify_if_sent(socket);  // Later messages may keep the outbox from ever becoming empty.
      watch(socket);
      return update_interest(socket);  // The outbox may also be within its limit again.
  }
}

void Hub::finish() {
  for (const auto& socket : sockets_) {
    if (!socket) continue;
    if (!socket->in_setup() && (socket->dirty || socket->send_waiting)) flush(*socket);
    if (socket->phase != ClientSocket::Phase::lingering) socket->shut_output();
  }
}

void Hub::lose_output(ClientSocket& socket) {
  // The client's earlier input is still processed, because it may end with a DISCONNECT that
  // cancels the will. So the connection is closed only when a read finds its end.
  socket.outbox.clear(pool_);
  if (socket.websocket) socket.websocket->output.clear();
  socket.output_lost = true;
  all_sent(socket);
}

void Hub::notify_if_sent(ClientSocket& socket) {
  if (!socket.notify || !socket.outbox.has_sent_mark()) return;
  socket.notify = false;
  add_event(SentAll{socket.id});
}

void Hub::all_sent(ClientSocket& socket) {
  if (socket.phase == ClientSocket::Phase::flushing && !socket.shut_output()) {
    socket.send_waiting = true;
    return update_interest(socket);
  }
  const bool changes =
      socket.send_waiting || socket.phase != ClientSocket::Phase::serving || !socket.interest.input;
  socket.send_waiting = false;
  notify_if_sent(socket);
  if (!changes) return;  // This is the common case.
  if (socket.phase == ClientSocket::Phase::flushing) socket.phase = ClientSocket::Phase::lingering;
  update_interest(socket);
}

}  // namespace tandemq
