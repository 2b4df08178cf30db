// RelayConnections: the standby's connections to the primary. Each begins with the handshake of
// relay_protocol.hpp, and then carries the bytes of one client, unchanged and in both directions.
// A byte leaves its socket only when the other socket has taken it. So a connection has no buffer
// outside the kernel, and TCP slows the sender down. The end of one direction is passed on by
// itself. Owned by the Relay; its thread, unless a method says otherwise.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/entropy.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "server/net/hub_loop.hpp"
#include "server/net/poller.hpp"
#include "server/net/relay/packet_boundaries.hpp"
#include "server/net/relay/relay_protocol.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

namespace tandemq {

// Starts to connect to the primary, and returns the non-blocking socket.
Result<Descriptor> connect_to_primary(const asio::ip::tcp::endpoint& primary);

class RelayConnections {
 public:
  // Receives the primary's verdict, or the reason why there is none.
  using Done = std::function<void(const Result<RelayVerdict>&)>;

  explicit RelayConnections(asio::io_context& io);

  void set_keys(RelayKeys keys) { keys_ = std::move(keys); }  // Call it before begin().
  // Starts the handshake on `primary`, which may still be connecting, and calls `done` at its end
  // or at the first sweep() after `deadline`. Relays `client`, which is empty for a probe, if the
  // primary accepts it, and otherwise closes both sockets. With `boundaries`, each packet for the
  // client begins a TCP segment.
  void begin(Descriptor primary, Descriptor client, RelayHeader header, Instant deadline, Done done,
             std::unique_ptr<PacketBoundaries> boundaries = nullptr);
  // Closes the connections whose handshake is late, or whose client stays after the primary's end.
  void sweep(Instant now);
  void close_all();  // Calls no `done`.

  // Returns the number of handshakes under way for the clients of a RelayHeader::listener.
  [[nodiscard]] std::size_t setups(std::uint16_t listener) const;
  // Returns the number of clients, including those in the handshake. Any thread.
  [[nodiscard]] std::size_t clients() const { return clients_.load(std::memory_order_relaxed); }
  // Returns the number of ephemeral ports that are held for clients. If a client closes first, its
  // port stays in TIME_WAIT for a minute.
  [[nodiscard]] std::size_t ports() const { return clients() + time_waits_.size(); }

 private:
  static constexpr std::size_t kPrimary = 0;  // The indexes in Connection::ends.
  static constexpr std::size_t kClient = 1;

  struct End {
    Descriptor socket;
    Interest interest{};
    bool has_ended = false;  // All input has been read.
    bool is_full = false;    // The socket has no room, so the other end is not read.
    std::unique_ptr<PacketBoundaries> boundaries{};  // Null unless the output is separated.
  };
  struct Setup {
    enum class Step : std::uint8_t { connecting, greeting, response };
    RelayHeader header;
    Done done;
    Step step = Step::connecting;
    std::string greetings{};
    std::string input{};  // The part of the primary's greeting or response that has arrived.
  };
  struct Connection {
    std::array<End, 2> ends;
    std::unique_ptr<Setup> setup;  // Null after the handshake.
    Instant deadline;              // Never while the primary's end is open after the handshake.
  };

  void on_ready(std::uint64_t tag, Interest ready);
  void advance(std::uint64_t id, Connection& connection);
  void end_setup(std::uint64_t id, const Result<RelayVerdict>& verdict);
  void copy(Connection& connection, std::size_t from);
  // Tells the poller which events the sockets need now. Returns false if it cannot watch them.
  [[nodiscard]] bool watch(std::uint64_t id, Connection& connection);
  void remove(std::uint64_t id);

  HubLoop loop_;
  Poller poller_;
  RelayKeys keys_;
  Entropy entropy_;
  std::unordered_map<std::uint64_t, Connection> connections_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint16_t, std::size_t> setups_;
  std::atomic<std::size_t> clients_{0};
  std::deque<Instant> time_waits_;  // When each TIME_WAIT ends, the earliest first.
  std::vector<char> buffer_;        // Shared by all connections.
};

}  // namespace tandemq
