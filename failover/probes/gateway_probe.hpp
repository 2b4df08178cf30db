// GatewayProbe: periodically pings each failover.gateway (ICMP echo) and records the replies. It
// uses a ping socket, which needs a group in net.ipv4.ping_group_range, or a raw socket, which
// needs CAP_NET_RAW.
// It decides nothing. Owned by NetworkProbes; the core's io_context and thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/probes/gateway_record.hpp"
#include "failover/probes/icmp_echo.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/address.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class GatewayProbe {
 public:
  struct Config {
    std::vector<std::string> gateways;
    Milliseconds interval{};
    Milliseconds gap{};       // See GatewayRecord.
    std::uint64_t nonce = 0;  // A random value that identifies this probe's pings.
  };

  struct Callbacks {
    std::function<Instant()> now;
    // Called when the gateways stop or resume responding.
    std::function<void(const std::string&)> warn;
  };

  GatewayProbe(asio::io_context& io, Config config, Callbacks callbacks);

  // Opens the sockets and starts pinging. The error tells the operator which permission is missing.
  Result<void> start();
  void stop();

  [[nodiscard]] const GatewayRecord& record() const { return record_; }
  // Returns whether a gateway has answered a ping sent within the last Config::gap plus
  // Config::interval.
  [[nodiscard]] bool responds() const;

 private:
  static constexpr std::size_t kSentKept = 64;
  struct Sent {
    std::uint64_t number = 0;
    Instant at;
  };
  // The socket for one address family. It is not opened if no gateway has that family.
  struct PingSocket {
    std::optional<asio::posix::stream_descriptor> socket;
    EchoFamily family{};
  };

  Result<void> open(PingSocket& ping);
  void send_pings();
  void schedule_pings();
  void receive(PingSocket& ping);
  void read(PingSocket& ping);
  void on_reply(std::uint64_t number);
  void log_change();

  asio::io_context& io_;
  const Config config_;
  const Callbacks callbacks_;
  GatewayRecord record_;
  std::vector<asio::ip::address> gateways_;
  std::array<PingSocket, 2> sockets_{PingSocket{{}, EchoFamily::v4},
                                     PingSocket{{}, EchoFamily::v6}};
  asio::steady_timer timer_;
  std::uint64_t number_ = 0;
  std::deque<Sent> sent_;          // The most recent pings.
  bool logged_responding_ = true;  // The state that was last logged.
  bool stopped_ = false;
};

}  // namespace tandemq
