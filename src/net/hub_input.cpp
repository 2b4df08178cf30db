// The hub's input path: from a ready socket to events for the core.
#include "mqtt/frame.hpp"
#include "net/hub.hpp"
#include "net/mount_point.hpp"
#include "net/tls/tls_stream.hpp"
#include "net/websocket/websocket_stream.hpp"
#include "os/local_peer.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

// Reads from a client that hung up before its CONNECT got a response.
constexpr int kLastReadsMax = 16;
// The input bytes that one client may always hold, before and after its login.
constexpr std::array<std::uint32_t, 2> kHeldBytesFree{4'096, 65'536};

// Returns whether the client must read some of its output before it is read again. One window of
// large payloads does not count: on a slow link it takes minutes, and the client's acknowledgements
// and pings must be read meanwhile. More would let a client pin messages in memory by acknowledging
// them unread.
bool is_backed_up(const ClientSocket& socket, std::size_t bytes_max) {
  const Outbox& outbox = socket.outbox;
  return outbox.size() > bytes_max &&
         (outbox.owned_size() > bytes_max || outbox.shared_count() > socket.inflight_max);
}

// Notes in a CONNECT with a $sink/ id whether it comes from the Unix user of the sink.
void identify_sink(const ClientSocket& socket, Event& event) {
  auto* const received = std::get_if<Received>(&event);
  auto* const connect = received ? std::get_if<mqtt::Connect>(&received->packet) : nullptr;
  if (connect != nullptr && !socket.is_relayed && connect->client_id.starts_with(kSinkPrefix))
    connect->from_sink_user = is_local_peer_of(socket.descriptor.number(), kSinkUser);
}

}  // namespace

bool Hub::wants_input(const ClientSocket& socket) const {
  if (socket.phase == ClientSocket::Phase::serving)
    return socket.may_read && !socket.awaits_connect_response() && !socket.deferred &&
           !socket.throttled && !socket.inbox.broken() && !is_backed_up(socket, outbox_max(socket));
  return socket.phase == ClientSocket::Phase::lingering ||
         (socket.in_setup() && setup_.wants_input(socket));
}

void Hub::update_interest(ClientSocket& socket) {
  const bool wants_end =
      socket.awaits_connect_response() && !socket.hangup_handled && !socket.deferred;
  const Interest wanted{wants_input(socket), socket.send_waiting, wants_end};
  if (wanted == socket.interest) return;
  // A connection that cannot be watched is closed by its peer, or at a deadline.
  if (poller_.set(socket.descriptor.number(), number(socket.id), socket.interest, wanted))
    socket.interest = wanted;
}

void Hub::ready(ConnectionId id, Interest ready) {
  ClientSocket* socket = find(id);
  if (socket != nullptr && socket->in_setup() && socket->phase != ClientSocket::Phase::upgrading) {
    if (setup_.advance(*socket, ready.end)) read(*socket);
    return;
  }
  if (socket != nullptr && ready.output && socket->send_waiting) {
    flush(*socket);
    socket = find(id);
    if (socket != nullptr && socket->tls && socket->tls->holds_input()) ready.input = true;
  }
  if (socket == nullptr || !(ready.input || ready.end)) return;
  const bool is_last = ready.end && socket->awaits_connect_response() && !socket->hangup_handled;
  if (!wants_input(*socket) && !is_last) return update_interest(*socket);
  if (socket->phase != ClientSocket::Phase::serving ||
      !(events_.congested() || fast_path_.must_wait(*socket)))
    return read(*socket, ready.end);
  socket->deferred = true;
  deferred_.push_back(id);
  update_interest(*socket);
}

ClientSocket::ReadResult Hub::read_once(ClientSocket& socket) {
  ClientSocket::ReadResult result = socket.read({buffer_.get(), kBufferBytes});
  // The inbox copies an incomplete packet, so read the rest of a large one if it has arrived.
  if (result.size == kBufferBytes && socket.logged_in && !socket.tls && !socket.websocket) {
    const std::size_t missing = socket.inbox.missing_bytes({buffer_.get(), kBufferBytes});
    if (missing > 0) {
      result = socket.read({buffer_.get() + kBufferBytes, std::min(missing, kPacketRestBytes)});
      result.size += kBufferBytes;
    }
  }
  if (socket.websocket) {
    on_websocket_bytes(socket, {buffer_.get(), result.size});
  } else if (result.size > 0) {
    on_packet_bytes(socket, {buffer_.get(), result.size});
  }
  return result;
}

void Hub::report_hangup(ClientSocket& socket, std::size_t at) {
  socket.hangup_handled = true;
  std::vector<Event>& events = events_.pending();
  events.insert(events.begin() + static_cast<std::ptrdiff_t>(at), HungUp{socket.id});
  schedule_turn();
  update_interest(socket);
}

void Hub::read(ClientSocket& socket, bool has_ended) {
  // A completed WebSocket upgrade adds an Opened event before all others.
  const bool upgrades = socket.phase == ClientSocket::Phase::upgrading;
  const std::size_t count = events_.pending().size() + (upgrades ? 1 : 0);
  const bool had_connect = socket.inbox.has_connect();
  ClientSocket::ReadResult result = read_once(socket);
  if (has_ended && socket.awaits_connect_response()) {
    for (int i = 0; i < kLastReadsMax && !result.ended && result.size > 0; ++i)
      result = read_once(socket);
    // The end of the input is detected again after the response to the CONNECT.
    if (result.ended) return report_hangup(socket, had_connect ? events_.pending().size() : count);
    socket.hangup_handled = true;  // The client has sent a lot, so it has not given up.
  }
  const bool serving = socket.phase == ClientSocket::Phase::serving;
  // A throttled client's end is detected again after its packets have been processed.
  if (result.ended && !(serving && socket.throttled)) {
    std::string reason =
        result.error == 0 ? "closed by the client" : std::generic_category().message(result.error);
    if (socket.ending) reason = std::move(socket.ending->reason);
    return remove(socket, std::move(reason));
  }
  if (result.wants_output) socket.send_waiting = true;
  update_interest(socket);
}

void Hub::on_websocket_bytes(ClientSocket& socket, std::span<char> bytes) {
  if (socket.phase == ClientSocket::Phase::upgrading) {
    const std::size_t size = bytes.size();
    bytes = setup_.read_upgrade(socket, bytes);
    add_to(counters_.bytes_received, size - bytes.size());
  }
  if (socket.phase != ClientSocket::Phase::serving || bytes.empty()) return;
  WebSocketInput::Parsed parsed = socket.websocket->input.parse(bytes);
  add_to(counters_.bytes_received, bytes.size() - parsed.size);
  on_packet_bytes(socket, {bytes.data(), parsed.size});
  if (!parsed.ping && parsed.close == 0) return;
  if (parsed.ping && !socket.output_lost) {
    socket.websocket->output.pong(std::move(*parsed.ping));
    mark_dirty(socket);
  }
  if (parsed.close != 0) {
    socket.websocket->end = std::make_unique<WebSocketStream::End>(
        WebSocketStream::End{parsed.close, std::move(parsed.reason)});
    if (!socket.throttled) close_if_websocket_ended(socket);
  }
  schedule_turn();  // The turn sends the pong or the close frame.
}

void Hub::close_if_websocket_ended(ClientSocket& socket) {
  if (!socket.websocket || !socket.websocket->end) return;
  const auto end = std::move(socket.websocket->end);
  begin_close(socket, std::move(end->reason), end->code);
  schedule_turn();
}

void Hub::on_packet_bytes(ClientSocket& socket, ByteView bytes) {
  if (socket.phase != ClientSocket::Phase::serving) return;
  add_to(counters_.bytes_received, bytes.size());
  const LimitsConfig& limits = limits_by_listener_.of(socket.listener);
  std::vector<Event>& events = events_.pending();
  const std::size_t count = events.size();
  if (socket.gate) socket.gate->open(PublishThrottle::now());
  const bool had_connect = socket.inbox.has_connect();
  // A bridged message was within the limit when it arrived, but its topic may have grown since.
  const std::uint32_t size_max = socket.is_internal ? mqtt::kPacketSizeMax : limits.max_packet_size;
  if (fast_path_.cut_packets(socket, bytes, size_max)) {
    schedule_turn();
  } else {
    events_.count_input(bytes.size());
  }
  if (!had_connect && events.size() > count) identify_sink(socket, events[count]);
  if (socket.gate && socket.gate->is_closed()) throttle(socket);
  if (!limits.mount_point.empty())
    for (std::size_t i = count; i < events.size(); ++i)
      if (auto* received = std::get_if<Received>(&events[i]))
        add_mount_point(received->packet, limits.mount_point);
  const bool is_busy = events.size() == count && socket.logged_in && socket.inbox.is_in_packet();
  if (is_busy) events.emplace_back(Receiving{socket.id});
  if (events.size() > count) {
    events_.end_window_if_full(limits_by_listener_.buffers().backlog_bytes / 4);
    schedule_turn();
  }
  const std::size_t decoded = (events.size() - count) * sizeof(mqtt::Packet);
  hold(socket,
       socket.logged_in ? socket.inbox.kept_bytes() : socket.held_bytes + bytes.size() + decoded);
  if (!holds_too_much(socket)) return;
  socket.inbox.stop();
  begin_close(socket, socket.logged_in ? "unfinished packets take too much memory"
                                       : "clients that have not logged in take too much memory");
  schedule_turn();
}

void Hub::hold(ClientSocket& socket, std::size_t bytes) {
  std::size_t& all = held_bytes_[socket.logged_in ? 1 : 0];
  all -= std::exchange(socket.held_bytes, static_cast<std::uint32_t>(bytes));
  all += bytes;
}

bool Hub::holds_too_much(const ClientSocket& socket) const {
  const std::size_t of = socket.logged_in ? 1 : 0;
  const BufferSizes& buffers = limits_by_listener_.buffers();
  const std::uint64_t bytes_max = of == 1 ? buffers.input_bytes : buffers.connect_input_bytes;
  if (held_bytes_[of] <= bytes_max || socket.held_bytes <= kHeldBytesFree[of]) return false;
  // One packet of the largest size always fits.
  return !socket.logged_in ||
         held_bytes_[of] > limits_by_listener_.of(socket.listener).max_packet_size + kBufferBytes;
}

void Hub::events_processed(std::size_t count) {
  events_.on_processed(count);
  resume_deferred();
}

void Hub::resume_deferred() {
  if (deferred_.empty() || events_.congested()) return;
  visit_in_slices(std::exchange(deferred_, {}), [this](ClientSocket& socket) {
    socket.deferred = false;
    update_interest(socket);
  });
}

void Hub::on_forwarded(const ForwardBatch& batch) {
  fast_path_.on_forwarded(batch);
  if (batch.confirmed > 0) resume_deferred();
  schedule_turn();
}

// ---------------------------------------------------------------- publishers that are too fast

void Hub::set_gate(ClientSocket& socket) {
  const LimitsConfig& limits = limits_by_listener_.of(socket.listener);
  const bool needs_one = !socket.is_internal && PublishGate::is_needed(limits);
  socket.gate = needs_one ? std::make_unique<PublishGate>(limits) : nullptr;
}

void Hub::throttle(ClientSocket& socket) {
  socket.throttled = true;
  const Milliseconds pause = throttle_.pause(socket.id, socket.gate->opens_at());
  add_event(Throttled{socket.id, pause, socket.gate->lacks_bytes()});
}

// The packets that the client sent before its pause are processed first.
bool Hub::resume(ConnectionId id) {
  ClientSocket* const socket = find(id);
  if (socket == nullptr || !socket->throttled) return true;
  if (socket->phase != ClientSocket::Phase::serving) return true;
  if (events_.congested() || !socket->may_read) return false;
  socket->throttled = false;
  on_packet_bytes(*socket, {});
  if (!socket->throttled) close_if_websocket_ended(*socket);
  update_interest(*socket);
  return true;
}

}  // namespace tandemq
