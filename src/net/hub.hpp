// Hub: a share of the connections. It reads packets and hands them to the core as events,
// carries out the core's outputs, and bounds both: it does not read while the core is behind or the
// client does not take its answers. Everything that is to be sent to a connection in one turn of
// the loop leaves in one system call. It knows no rule of MQTT beyond cutting and encoding packets.
// Owned by node. The thread of its HubLoop calls it, except where a method says otherwise.
#pragma once

#include "base/ip_address.hpp"
#include "broker/event.hpp"
#include "broker/output.hpp"
#include "config/listeners/listener_limits.hpp"
#include "net/client_socket.hpp"
#include "net/connection_setup.hpp"
#include "net/connection_slots.hpp"
#include "net/event_queue.hpp"
#include "net/fast_path.hpp"
#include "net/hub_loop.hpp"
#include "net/net_event.hpp"
#include "net/poller.hpp"
#include "net/publish_throttle.hpp"
#include "os/descriptor.hpp"
#include "outbound/websocket_input.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

struct TlsBuffers;

struct HubCallbacks {
  std::function<void(std::vector<Event>&)> put_events;  // Takes the content over.
  // Both optional. `opened` is not called for a socket whose ends are not known.
  std::function<void(ConnectionId, const FourTuple&)> opened = nullptr;
  std::function<void(ConnectionId)> closed = nullptr;
  // Optional. Logs a handshake of TLS, an upgrade or a PROXY header that failed, once a second at
  // most.
  std::function<void(const std::string&)> handshake_failed = nullptr;
  // To Hub::on_forwarded() of the hub with this sink, on its thread. Not needed if there is only
  // one hub.
  std::function<void(std::uint8_t, ForwardBatch&&)> pass_on = nullptr;
  // The loop of the core thread, where the hub works in time slices. Null: it never runs there.
  asio::io_context* core = nullptr;
};

// Written by the hub's thread alone; any thread may look.
struct HubCounters {
  explicit HubCounters(std::size_t listeners) : by_listener(listeners) {}
  [[nodiscard]] std::size_t index_of(std::uint16_t listener) const {
    return listener < by_listener.size() ? listener : 0;
  }

  std::atomic<std::uint64_t> connections{0};            // Open, or offered and not added yet.
  std::vector<std::atomic<std::uint32_t>> by_listener;  // The same; 0: of none.
  std::atomic<std::uint64_t> bytes_received{0};
  std::atomic<std::uint64_t> bytes_sent{0};
  std::atomic<std::uint64_t> packets_sent{0};
  std::array<std::atomic<std::uint64_t>, kNetEvents> events{};
  [[nodiscard]] std::uint64_t count(NetEvent event) const {
    return events[index(event)].load(std::memory_order_relaxed);
  }
};

class Hub {
 public:
  Hub(asio::io_context& io, std::uint8_t sink, const ListenerLimits& limits,
      HubCallbacks callbacks);
  ~Hub();

  // Any thread: a socket that was accepted and does not block.
  void offer(int socket, std::unique_ptr<Origin> origin, Transport transport = {});
  // Any thread: newcomers wait for a place, at this listener (0: at all). Closes connections that
  // only wait for their peer to close, and those that have had a second for their CONNECT.
  void make_room(std::uint16_t listener);
  // Any thread: moves the hub to the core thread, or back to the loop that it was made with. A hub
  // goes back by itself for a TLS handshake, and stays there while it sets up connections.
  void share_core_thread(bool shares);
  [[nodiscard]] HubLoop& loop() { return loop_; }                                   // Any thread.
  [[nodiscard]] const HubCounters& counters() const { return counters_; }           // Any thread.
  [[nodiscard]] std::uint64_t events_awaited() const { return events_.awaited(); }  // Any thread.

  void execute(Outputs&& outputs);
  // The core has processed `count` events, and each hub has got the outputs that need not wait.
  void events_processed(std::size_t count);
  void on_forwarded(const ForwardBatch& batch);
  void set_limits(const ListenerLimits& limits);

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kBufferBytes = 65'536;  // One read.

  void add_socket(Descriptor offered, std::unique_ptr<Origin> origin, Transport transport);
  [[nodiscard]] ConnectionSetup::Callbacks setup_callbacks();
  [[nodiscard]] FastPath::Callbacks fast_path_callbacks();
  void open(ClientSocket& socket, std::unique_ptr<Origin> origin);  // With an Opened event.
  [[nodiscard]] std::atomic<std::uint32_t>& count_of(std::uint16_t listener) {
    return counters_.by_listener[counters_.index_of(listener)];
  }
  static void add_to(std::atomic<std::uint64_t>& counter, std::uint64_t count);
  [[nodiscard]] ClientSocket* find(ConnectionId id) {
    return slots_.holds(id) ? sockets_[connection_slot(id)].get() : nullptr;
  }
  void remove(ClientSocket& socket, std::string reason);  // Ends it with a Closed event.

  // Input, in hub_input.cpp.
  void resume_deferred();
  [[nodiscard]] bool wants_input(const ClientSocket& socket) const;
  void update_interest(ClientSocket& socket);  // Whatever it depends on has changed.
  void ready(ConnectionId id, Interest ready);
  void read(ClientSocket& socket, bool has_ended = false);  // By its peer.
  [[nodiscard]] ClientSocket::ReadResult read_once(ClientSocket& socket);
  void report_hangup(ClientSocket& socket, std::size_t at);
  // What they bring; with nothing new, what is kept of a publisher that was too fast.
  void on_packet_bytes(ClientSocket& socket, ByteView bytes);
  // The memory for what the client has sent: all of it before its login, then a packet that has
  // come in part. When all clients together take too much, those with more than a little are
  // closed.
  void hold(ClientSocket& socket, std::size_t bytes);
  [[nodiscard]] bool holds_too_much(const ClientSocket& socket) const;
  template <class OneEvent>
  void add_event(OneEvent event) {
    events_.pending().emplace_back(std::in_place_type<OneEvent>, std::move(event));
    schedule_turn();
  }
  void on_websocket_bytes(ClientSocket& socket, std::span<char> bytes);  // Of WebSocket.
  void close_if_websocket_ended(ClientSocket& socket);                   // If a frame has ended it.
  void set_gate(ClientSocket& socket);
  void throttle(ClientSocket& socket);
  bool resume(ConnectionId id);  // See PublishThrottle.

  // Output, in hub_output.cpp.
  void execute(ClientSocket& socket, Output& output, const Outputs& outputs);
  void deliver(ClientSocket& socket, const Deliver& delivery, const MessageRef& message);
  // `message` has the payload. It may be null if the payload is small.
  void send_publish(ClientSocket& socket, mqtt::PublishParts& parts, const MessageRef& message);
  void send_ack(ClientSocket& socket, const mqtt::Ack& ack);
  void send_packet(ClientSocket& socket, const mqtt::Packet& packet);
  void begin_close(ClientSocket& socket, std::string reason,
                   std::uint16_t websocket_code = kWebSocketNormal);
  void bound_output(ClientSocket& socket, std::size_t size_before);
  void mark_dirty(ClientSocket& socket);
  void flush(ClientSocket& socket);
  void lose_output(ClientSocket& socket);
  void all_sent(ClientSocket& socket);

  // Places for newcomers, in hub_eviction.cpp.
  void close_waiting(std::uint16_t listener);
  void note_newcomer(const ClientSocket& socket);

  // Turns and time.
  void move_to(asio::io_context& io);  // As the last thing that a handler does.
  void schedule_turn();
  void end_turn();
  void flush_dirty();
  void report_drops();
  void watch(ClientSocket& socket);
  void sweep();

  asio::io_context& own_io_;
  HubLoop loop_;
  ListenerLimits limits_by_listener_;
  LimitsConfig limits_;  // Of the node.
  HubCallbacks callbacks_;
  HubCounters counters_;
  Poller poller_;
  ConnectionSlots slots_;
  std::unique_ptr<TlsBuffers> tls_buffers_;             // None: there was no TLS yet.
  std::vector<std::unique_ptr<ClientSocket>> sockets_;  // By slot.
  ConnectionSetup setup_;
  PublishThrottle throttle_;
  EventQueue events_;
  FastPath fast_path_;
  std::unique_ptr<char[]> buffer_;  // What every socket reads into.
  PendingPool pool_;
  std::array<std::size_t, 2> held_bytes_{};  // Before the login and after it.
  bool turn_scheduled_ = false;
  bool in_turn_ = false;
  std::vector<ConnectionId> dirty_;     // Have something to send.
  std::vector<ConnectionId> deferred_;  // Would be read if the core were not behind.
  std::vector<ConnectionId> watched_;   // Have a deadline or send too slowly.
  // Accepted then; those that have sent their CONNECT or are gone are forgotten later.
  std::deque<std::pair<ConnectionId, Clock::time_point>> newcomers_;
  std::atomic<bool> eviction_pending_{false};                // It was asked to, and has not begun.
  std::unordered_map<ConnectionId, OutboxDropped> dropped_;  // QoS 0 of this turn.
};

}  // namespace tandemq
