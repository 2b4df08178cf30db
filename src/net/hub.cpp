#include "net/hub.hpp"

#include "core/time_slice.hpp"
#include "net/tls/tls_stream.hpp"
#include "net/websocket/websocket_stream.hpp"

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

}  // namespace tandemq
