// Tickler: sends the ACKs of tickle.hpp after a takeover, at a limited rate. It starts once the
// address of the old connections is on this machine. It repeats them, because packets may be lost
// while the network learns the new location. It needs CAP_NET_RAW and decides nothing.
// Owned by PairService; the core's io_context and thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "os/descriptor.hpp"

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

  // `vip`: as vip.address has it; only its clients are woken. Empty: all whose address is here.
  Tickler(asio::io_context& io, const std::string& vip, Log log);

  // Whether this process may send such segments; the error says what it lacks.
  static Result<void> check();
  // The listeners are open. A second call ends the first.
  void tickle(std::vector<FourTuple> clients);
  void stop();
  // Segments, since the start.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

 private:
  void later(Milliseconds pause, void (Tickler::*step)());
  void await_address();
  void send_some();
  // Bound to that address; -1: none can be had.
  int socket_of(const FourTuple& client);

  asio::steady_timer timer_;
  std::vector<IpAddress> vips_;
  const Log log_;
  std::vector<FourTuple> clients_;
  std::map<IpAddress, Descriptor> sockets_;
  std::chrono::steady_clock::time_point deadline_;
  std::size_t next_ = 0;  // Of clients_.
  std::size_t round_ = 0;
  std::uint32_t sequence_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace tandemq::failover
