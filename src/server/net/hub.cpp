#include "server/net/hub.hpp"

#include "base/ensure.hpp"
#include "base/os/local_peer.hpp"
#include "base/prefetch.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/frame.hpp"
#include "mqtt/topic/name.hpp"
#include "server/core/time_slice.hpp"
#include "server/net/handshake_queue.hpp"
#include "server/net/mount_point.hpp"
#include "server/net/tls/tls_stream.hpp"
#include "server/net/websocket/websocket_stream.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr Seconds kSweepInterval = 1s;
// The time that a connection above limits.outbox_bytes may go without reading.
constexpr Seconds kNoProgressMax = 30s;

}  // namespace

Hub::Hub(asio::io_context& io, std::uint8_t sink, const ListenerLimits& limits,
         HubCallbacks callbacks)
    : own_io_(io),
      loop_(io, callbacks.core),
      limits_by_listener_(limits),
      limits_(limits.of(0)),
      callbacks_(std::move(callbacks)),
      counters_(limits.size()),
      poller_(
          loop_,
          [this](std::uint64_t tag, Interest ready_for) {
            turn_scheduled_ = true;  // The turn ends after the last ready socket.
            ready(static_cast<ConnectionId>(tag), ready_for);
          },
          [this] { end_turn(); }),
      slots_(sink),
      setup_(limits_by_listener_, setup_callbacks()),
      throttle_(loop_, [this](ConnectionId id) { return resume(id); }),
      fast_path_(loop_, events_, sink, fast_path_callbacks()),
      buffer_(std::make_unique_for_overwrite<char[]>(kBufferBytes + kPacketRestBytes)) {}

Hub::~Hub() = default;

ConnectionSetup::Callbacks Hub::setup_callbacks() {
  ConnectionSetup::Callbacks callbacks;
  callbacks.find = [this](ConnectionId id) { return find(id); };
  callbacks.serve = [this](ClientSocket& socket, std::unique_ptr<Origin> origin) {
    open(socket, std::move(origin));
  };
  callbacks.remove = [this](ClientSocket& socket, std::string reason) {
    remove(socket, std::move(reason));
  };
  callbacks.update_interest = [this](ClientSocket& socket) { update_interest(socket); };
  callbacks.watch = [this](ClientSocket& socket) { watch(socket); };
  callbacks.send = [this](ClientSocket& socket) {
    mark_dirty(socket);
    schedule_turn();
  };
  callbacks.schedule_turn = [this] { schedule_turn(); };
  callbacks.count = [this](NetEvent event) { add_to(counters_.events[index(event)], 1); };
  callbacks.report = [this](HandshakeFailed&& refused) { add_event(std::move(refused)); };
  callbacks.log = callbacks_.handshake_failed;
  return callbacks;
}

FastPath::Callbacks Hub::fast_path_callbacks() {
  FastPath::Callbacks callbacks;
  callbacks.deliver = [this](ConnectionId id, mqtt::PublishParts& parts) {
    ClientSocket* const socket = find(id);
    if (socket != nullptr && socket->phase == ClientSocket::Phase::serving)
      send_publish(*socket, parts, nullptr);
  };
  callbacks.pass_on = callbacks_.pass_on;
  callbacks.schedule_turn = [this] { schedule_turn(); };
  return callbacks;
}

void Hub::set_limits(const ListenerLimits& limits) {
  limits_by_listener_ = limits;
  limits_ = limits.of(0);
  for (const auto& socket : sockets_) {
    if (!socket) continue;
    set_gate(*socket);
    if (socket->throttled) throttle_.end_pause(socket->id);
  }
}

void Hub::offer(int socket, std::unique_ptr<Origin> origin, Transport transport) {
  counters_.connections.fetch_add(1, std::memory_order_relaxed);
  count_of(origin->listener_number).fetch_add(1, std::memory_order_relaxed);
  loop_.post([this, offered = Descriptor(socket), from = std::move(origin),
              below = std::move(transport)]() mutable {
    const bool needs_handshake = below.tls != nullptr;
    add_socket(std::move(offered), std::move(from), std::move(below));
    if (needs_handshake) move_to(own_io_);
  });
}

void Hub::add_socket(Descriptor offered, std::unique_ptr<Origin> origin, Transport transport) {
  if (slots_.full()) {
    counters_.connections.fetch_sub(1, std::memory_order_relaxed);
    count_of(origin->listener_number).fetch_sub(1, std::memory_order_relaxed);
    return;
  }
  const int socket = offered.release();
  const ConnectionId id = slots_.obtain();
  if (sockets_.size() < slots_.slot_count()) sockets_.resize(slots_.slot_count());
  std::unique_ptr<TlsStream> tls;
  if (transport.tls) {
    if (!tls_buffers_) tls_buffers_ = std::make_unique<TlsBuffers>();
    tls = std::make_unique<TlsStream>(std::move(transport.tls), *tls_buffers_, socket);
  }
  auto& slot = sockets_[connection_slot(id)];
  slot = std::make_unique<ClientSocket>(id, socket, std::move(tls));
  if (transport.websocket) slot->websocket = std::make_unique<WebSocketStream>();
  slot->listener = origin->listener_number;
  slot->is_internal = origin->admin;
  slot->is_relayed = origin->relayed;
  if (limits_by_listener_.of(slot->listener).compatibility.separate_packets)
    slot->separate_packets();
  note_newcomer(*slot, *origin);
  set_gate(*slot);
  setup_.begin(*slot, std::move(origin), transport);
  update_interest(*slot);
}

void Hub::open(ClientSocket& socket, std::unique_ptr<Origin> origin) {
  const bool is_reported = callbacks_.opened && !socket.is_relayed;
  if (const auto ends = is_reported ? ends_of(socket.descriptor.number()) : std::nullopt)
    callbacks_.opened(socket.id, *ends);
  origin->fast_path = !socket.is_internal;
  add_event(Opened{socket.id, std::move(origin)});
}

void Hub::remove(ClientSocket& socket, std::string reason) {
  const ConnectionId id = socket.id;
  const bool known = !setup_.forget(socket);
  count_of(socket.listener).fetch_sub(1, std::memory_order_relaxed);
  hold(socket, 0);
  if (socket.routed) fast_path_.remove(id);
  socket.outbox.clear(pool_);
  slots_.release(id);
  sockets_[connection_slot(id)].reset();
  counters_.connections.fetch_sub(1, std::memory_order_relaxed);
  if (!known) return;
  if (callbacks_.closed) callbacks_.closed(id);
  add_event(Closed{id, std::move(reason)});
}

void Hub::add_to(std::atomic<std::uint64_t>& counter, std::uint64_t count) {
  // The only writer is the hub's thread, so no locked instruction is needed.
  counter.store(counter.load(std::memory_order_relaxed) + count, std::memory_order_relaxed);
}

// ---------------------------------------------------------------- turns and time

void Hub::share_core_thread(bool shares) {
  loop_.post([this, shares] {
    if (!shares) return move_to(own_io_);
    if (!setup_.has_newcomers()) move_to(*callbacks_.core);
  });
}

void Hub::move_to(asio::io_context& io) {
  if (&io == &loop_.io()) return;
  poller_.leave_loop();
  loop_.move_to(io);
}

void Hub::schedule_turn() {
  if (turn_scheduled_) return;
  turn_scheduled_ = true;
  // This runs after all handlers that are ready, so that it gathers a whole turn.
  loop_.post([this] {
    if (turn_scheduled_) end_turn();
  });
}

void Hub::end_turn() {
  turn_scheduled_ = false;
  in_turn_ = true;
  setup_.begin_turn();
  fast_path_.pass_on();
  events_.hand_over(callbacks_.put_events);
  flush_dirty();
  report_drops();
  in_turn_ = false;
}

void Hub::flush_dirty() {
  // Sockets that a flush adds to the list are sent in the next turn.
  const std::vector<ConnectionId> dirty = std::exchange(dirty_, {});
  const TimeSlice slice;
  for (auto id = dirty.begin(); id != dirty.end(); ++id) {
    if (loop_.is_on_core() && id != dirty.begin() && slice.is_over()) {
      dirty_.insert(dirty_.begin(), id, dirty.end());
      return schedule_turn();
    }
    ClientSocket* socket = find(*id);
    if (socket == nullptr) continue;
    socket->dirty = false;
    flush(*socket);
  }
}

void Hub::report_drops() {
  for (auto& [id, dropped] : std::exchange(dropped_, {}))
    if (find(id) != nullptr) add_event(std::move(dropped));
}

void Hub::watch(ClientSocket& socket) {
  if (socket.watched) return;
  socket.watched = true;
  watched_.push_back(socket.id);
  if (watched_.size() > 1) return;
  loop_.after(kSweepInterval, [this] { sweep(); });
}

void Hub::sweep() {
  visit_in_slices(std::exchange(watched_, {}),
                  [this](ClientSocket& socket) { check_deadlines(socket); });
}

void Hub::check_deadlines(ClientSocket& socket) {
  const Clock::time_point now = Clock::now();
  socket.watched = false;
  if (socket.in_setup()) return setup_.check(socket, now);
  if (socket.ending && now >= socket.ending->deadline)
    return remove(socket, std::move(socket.ending->reason));
  if (socket.send_waiting && !socket.overflowed && socket.outbox.size() > outbox_max(socket) &&
      now - socket.progress_at >= kNoProgressMax) {
    socket.overflowed = true;
    add_event(OutboxOverflowed{socket.id});
  }
  if (socket.ending || socket.send_waiting) watch(socket);
}

void Hub::visit_in_slices(std::vector<ConnectionId> ids, std::function<void(ClientSocket&)> visit,
                          std::size_t first) {
  const TimeSlice slice;
  for (std::size_t next = first; next < ids.size(); ++next) {
    if (loop_.is_on_core() && next != first && slice.is_over())
      return loop_.post([this, all = std::move(ids), then = std::move(visit), next]() mutable {
        visit_in_slices(std::move(all), std::move(then), next);
      });
    if (ClientSocket* const socket = find(ids[next])) visit(*socket);
  }
}

// ---------------------------------------------------------------- eviction
// Makes room for new connections on a full broker by closing connections that are no longer needed.

namespace {

constexpr Milliseconds kLastPacketMax = 20ms;  // The time for a peer to read our last packet.
constexpr Seconds kSilentMax = 1s;             // The time for a client to send its CONNECT.
// A search visits all newcomers, and the acceptor asks for room far more often than this.
constexpr Milliseconds kSearchInterval = 100ms;

bool is_at_listener(const ClientSocket* socket, std::uint16_t listener) {
  return socket != nullptr && (listener == 0 || socket->listener == listener);
}

bool lacks_connect(const ClientSocket* socket) {
  return socket != nullptr && !socket->inbox.has_connect() && !socket->ending;
}

}  // namespace

void Hub::make_room(std::uint16_t listener) {
  if (eviction_pending_.exchange(true)) return;
  loop_.post([this, listener] {
    eviction_pending_ = false;
    close_waiting(listener);
  });
}

void Hub::close_waiting(std::uint16_t listener) {
  const Clock::time_point now = Clock::now();
  visit_in_slices(watched_, [this, listener, now](ClientSocket& socket) {
    if (is_at_listener(&socket, listener) && socket.ending &&
        now - socket.ending->began >= kLastPacketMax)
      remove(socket, std::move(socket.ending->reason));
  });
  if (now - searched_at_[listener] < kSearchInterval) return;
  searched_at_[listener] = now;
  close_newcomers(listener, now);
}

void Hub::close_newcomers(std::uint16_t listener, Clock::time_point now) {
  std::vector<ConnectionId> late;
  const auto add_if_late = [&](const Newcomer& one) {
    if (now - one.accepted_at >= kSilentMax) late.push_back(one.id);
  };
  std::erase_if(newcomers_, [this](const Newcomer& one) { return !lacks_connect(find(one.id)); });
  std::vector<const Newcomer*> with_tls;
  std::vector<std::optional<IpAddress>> addresses;
  for (const Newcomer& one : newcomers_) {
    const ClientSocket* socket = find(one.id);
    if (!is_at_listener(socket, listener)) continue;
    if (socket->tls) {
      with_tls.push_back(&one);
      addresses.push_back(one.address);
    } else {
      add_if_late(one);
    }
  }
  for (const std::size_t i : beyond_share(addresses)) add_if_late(*with_tls[i]);
  visit_in_slices(std::move(late), [this](ClientSocket& socket) {
    if (!lacks_connect(&socket)) return;
    if (socket.phase == ClientSocket::Phase::handshaking)
      return setup_.refuse_handshake(socket,
                                     "limits.max_connections is reached, and others are waiting");
    remove(socket, "no CONNECT, and other clients are waiting to connect");
  });
}

void Hub::note_newcomer(const ClientSocket& socket, const Origin& origin) {
  while (!newcomers_.empty() && !lacks_connect(find(newcomers_.front().id))) newcomers_.pop_front();
  newcomers_.push_back(
      {socket.id, Clock::now(), socket.tls ? client_network(origin.address) : std::nullopt});
}

// ---------------------------------------------------------------- input
// The hub's input path: from a ready socket to events for the core.

namespace {

// Reads from a client that hung up before its CONNECT got a response.
constexpr int kLastReadsMax = 16;
// A read of this size may have been cut short by a buffer, even one full of tiny TLS records.
constexpr std::size_t kBulkReadBytes = 2'048;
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
    poller_.expect_more();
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

// The inbox copies an incomplete packet, so the rest of a large one is read before it is parsed. A
// few more packets are read in the same turn, so that they share a record as small packets do.
ClientSocket::ReadResult Hub::read_large(ClientSocket& socket) {
  ClientSocket::ReadResult result{kBufferBytes, false, 0};
  for (std::size_t total = 0; result.size == kBufferBytes;) {
    const std::size_t missing = socket.inbox.missing_bytes({buffer_.get(), kBufferBytes});
    if (missing == 0) break;
    result = socket.read({buffer_.get() + kBufferBytes, std::min(missing, kPacketRestBytes)});
    const bool is_whole = result.size == missing;
    result.size += kBufferBytes;
    total += result.size;
    on_packet_bytes(socket, {buffer_.get(), result.size});
    if (!is_whole || total >= kPacketRestBytes || socket.phase != ClientSocket::Phase::serving ||
        !wants_input(socket) || events_.congested() || fast_path_.must_wait(socket))
      return result;
    // The next turn finds the end of the input again, after these packets have been processed.
    const ClientSocket::ReadResult next = socket.read({buffer_.get(), kBufferBytes});
    if (next.size == 0 && next.error == 0) return result;
    result = next;
  }
  if (result.size > 0) on_packet_bytes(socket, {buffer_.get(), result.size});
  return result;
}

ClientSocket::ReadResult Hub::read_once(ClientSocket& socket) {
  const ClientSocket::ReadResult result = socket.read({buffer_.get(), kBufferBytes});
  if (result.size == kBufferBytes && socket.logged_in && !socket.tls && !socket.websocket)
    return read_large(socket);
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
  if (result.size >= kBulkReadBytes) poller_.expect_more();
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

// ---------------------------------------------------------------- output
// The hub's output path: from the core's outputs to bytes in an outbox, and on to the socket.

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
  if (in_turn_) return;
  // Polling gathers the outputs of a whole commit window, so they need no turn of their own.
  if (poller_.is_polled() && !turn_scheduled_) flush_dirty();
  if (!(dirty_.empty() && dropped_.empty())) schedule_turn();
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
