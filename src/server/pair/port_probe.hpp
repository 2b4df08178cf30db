// PortProbe: finds client ports that a firewall blocks. Once a second, each node sends a bare SYN
// to the other's client ports, over the clients' network. The receiver watches for it with a raw
// socket, which sees a packet after the firewall and before TCP. So the result is the same whether
// the firewall drops or rejects, and whether the port is listening, closed or overloaded. No
// handshake completes, so a listener never sees a probe. The result is only reported.
// Owned by PairService; core thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/node_status.hpp"
#include "server/pair/port_report.hpp"

#include <map>
#include <optional>
#include <string>

namespace tandemq {

class PortProbe {
 public:
  static constexpr Milliseconds kInterval = 1s;

  struct View {
    bool hears_peer = false;  // The peer is connected, and has responded within kInterval.
    bool is_cut_off = false;  // This node is known to have lost the clients' network.
    bool holds_vip = false;  // This node leads, and only its machine of the two has the virtual IP.
    bool is_vip_contested = false;  // Probes of the virtual IP may go to another host.
  };

  // Without CAP_NET_RAW, and on a follower, the object does nothing.
  explicit PortProbe(const NodeParts& node);

  // Runs a round if one is due. Returns whether this node's report has changed.
  bool poll(const View& view);
  void on_report(std::string_view theirs) { theirs_ = parse_port_report(theirs); }
  [[nodiscard]] std::string report() const { return ours_ ? format_port_report(*ours_) : ""; }
  void add_to(PairStatus& status) const;
  // Returns whether a port is blocked on the standby but not on the primary.
  [[nodiscard]] bool blocks_only_standby(bool leads) const;

 private:
  struct Port {
    PortState state;
    IpAddress prober;
    Descriptor socket;  // The raw socket for the probes from `prober`; empty after an error.
  };

  PortReport run_round(const View& view);
  PortState::Value check(const IpEndpoint& endpoint, Port& port, bool expects_probe) const;

  const NodeParts& node_;
  const bool is_possible_;
  Instant due_at_;
  std::optional<PortReport> ours_;  // Each is empty if its node takes no part.
  std::optional<PortReport> theirs_;
  std::map<std::string, Port> ports_;  // By format_endpoint().
};

}  // namespace tandemq
