// Tickler: sends the ACKs of tickle.hpp after a takeover, at a limited rate. It starts once the
// address of the old connections is on this machine. It repeats them, because packets may be lost
// while the network learns the new location. It needs CAP_NET_RAW and decides nothing.
// Owned by PairService; the core's io_context and thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq::failover {

class Tickler {
 public:
  using Log = std::function<void(const std::string&)>;

  // Creates a tickler for the clients that were connected to an address in `vip` (vip.address) or,
  // if that is empty, to any address on this machine. If set, `is_routed_here` returns whether the
  // network delivers `vip` to this machine, which may have the address at all times.
  Tickler(asio::io_context& io, const std::string& vip, Log log,
          std::function<bool()> is_routed_here = nullptr);

  // Checks that this process may send raw TCP segments. The error says what is missing.
  static Result<void> check();
  // Starts sending TCP ACKs to `clients`, the old primary's connections, so that they reconnect at
  // once. Cancels an earlier call. Call it once the listeners are open.
  void tickle(std::vector<FourTuple> clients);
  void stop();
  // Returns the total number of segments sent.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

 private:
  void later(Milliseconds pause, void (Tickler::*step)());
  void await_address();
  void send_some();
  // Returns a raw socket bound to the local address of `client`'s connection, or -1 if it cannot be
  // opened.
  int socket_of(const FourTuple& client);

  asio::steady_timer timer_;
  std::vector<IpAddress> vips_;
  const Log log_;
  const std::function<bool()> is_routed_here_;
  std::vector<FourTuple> clients_;
  std::map<IpAddress, Descriptor> sockets_;
  std::chrono::steady_clock::time_point deadline_;
  std::size_t next_ = 0;  // The index of the next client in clients_.
  std::size_t round_ = 0;
  std::uint32_t sequence_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace tandemq::failover
