// The decisions of PortProbe: which addresses and ports are probed, when a port counts as blocked,
// and the report that the nodes exchange. Pure values; any thread.
#pragma once

#include "base/os/socket_address.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct PortReport {
  std::vector<IpEndpoint> sources;  // The sender's client_addresses(), with port 0.
  std::vector<IpEndpoint> ports;    // The sender's client ports, which the receiver is to probe.
  std::vector<IpEndpoint> open;     // Those of `ports` at which probes arrive.
  std::vector<IpEndpoint> blocked;  // Those of `ports` at which they do not.
  std::vector<IpEndpoint> probed;   // The receiver's ports to which the sender has just sent one.
  bool operator==(const PortReport&) const = default;
};

// Returns one line for each list, with spaces between the endpoints.
std::string format_port_report(const PortReport& report);
// Returns nothing for an empty text, whose sender takes no part in the probes.
std::optional<PortReport> parse_port_report(std::string_view lines);

// Returns this machine's own addresses in the clients' network, with port 0. That network is the
// one of vip.address, or else that of the only card. Returns none if it is unknown or is down.
std::vector<IpEndpoint> client_addresses(const Config& config,
                                         const std::vector<InterfaceAddress>& here);
// Returns the ports that the listeners have at these addresses.
std::vector<IpEndpoint> client_ports(const Config& config,
                                     const std::vector<IpEndpoint>& addresses);

// The state of one port of this node. It counts rounds rather than time, so that a pause of this
// process cannot raise an alarm.
class PortState {
 public:
  enum class Value : std::uint8_t { unknown, open, blocked };
  // The number of rounds without an arrival that change the state. Half as many end `unknown`.
  static constexpr unsigned kRounds = 8;

  // Records one round, and returns the new state. `was_probed` says that the peer has sent a probe.
  Value update(bool was_probed, bool has_arrived);

 private:
  Value value_ = Value::unknown;
  unsigned missed_ = 0;    // The number of consecutive rounds whose probe did not arrive.
  unsigned unprobed_ = 0;  // The number of consecutive rounds without a probe.
};

}  // namespace tandemq
