#include "server/pair/port_probe.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/vip_addresses.hpp"
#include "failover/vip/tickle.hpp"
#include "failover/vip/tickler.hpp"

#include <algorithm>
#include <utility>

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

namespace tandemq {
namespace {

// The source ports are above Linux's ephemeral range. Each round has its own, because a stateful
// firewall would let a known connection pass.
constexpr int kProbePortFirst = 61'000;
constexpr int kProbePorts = 4'000;
constexpr int kProbeReadsMax = 1'000;  // More than a socket's buffer holds.

// Returns a raw socket at this address that receives only SYNs for this port. It is empty after an
// error.
Descriptor open_syn_socket(const IpEndpoint& own) {
  std::array<sock_filter, 7> code = {{
      {BPF_LDX | BPF_B | BPF_MSH, 0, 0, 0},  // The size of the IPv4 header.
      {BPF_LD | BPF_H | BPF_IND, 0, 0, 2},   // The destination port.
      {BPF_JMP | BPF_JEQ, 0, 3, own.port},
      {BPF_LD | BPF_B | BPF_IND, 0, 0, 13},  // The flags.
      {BPF_JMP | BPF_JEQ, 0, 1, TH_SYN},
      {BPF_RET, 0, 0, UINT16_MAX},
      {BPF_RET, 0, 0, 0},
  }};
  if (own.address.is_v6) code[0].code = BPF_LDX | BPF_IMM;  // IPv6 sockets receive no IP header.
  const sock_fprog filter{code.size(), code.data()};
  const SocketAddress at({own.address, 0});
  Descriptor socket(::socket(at.family(), SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP));
  if (::setsockopt(socket.number(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0 ||
      ::bind(socket.number(), at.get(), at.size()) != 0)
    socket.reset();
  return socket;
}

bool send_syn(const IpAddress& from, const IpEndpoint& to, Instant now) {
  const auto round = Milliseconds(now.ms) / PortProbe::kInterval;
  const IpEndpoint own{from, static_cast<std::uint16_t>(kProbePortFirst + round % kProbePorts)};
  const auto segment = failover::syn_segment({own, to}, static_cast<std::uint32_t>(now.ms));
  const SocketAddress host({to.address, 0});
  return ::sendto(open_syn_socket(own).number(), segment.data(), segment.size(), 0, host.get(),
                  host.size()) > 0;
}

// Empties the socket, and returns whether it held a packet. It may also hold an ICMP error.
bool take_syns(const Descriptor& socket) {
  bool has_arrived = false;
  for (int i = 0; socket && i < kProbeReadsMax; ++i) {
    char byte = 0;
    const bool is_packet = ::recv(socket.number(), &byte, 1, 0) >= 0;
    if (!is_packet && errno == EAGAIN) break;
    has_arrived = has_arrived || is_packet;
  }
  return has_arrived;
}

// Returns the address from which the sender of `report` probes `port`, if it has one.
std::optional<IpAddress> probe_source(const PortReport& report, const IpEndpoint& port) {
  for (const IpEndpoint& source : report.sources)
    if (source.address.is_v6 == port.address.is_v6) return source.address;
  return std::nullopt;
}

std::string describe_ports(const std::vector<IpEndpoint>& ports) {
  std::map<std::uint16_t, std::string> addresses;
  for (const IpEndpoint& at : ports) append_item(addresses[at.port], format_ip_address(at.address));
  std::string text;
  for (const auto& [port, list] : addresses)
    append_item(text, fmt::format("port {} ({})", port, list), " and ");
  return text;
}

}  // namespace

PortProbe::PortProbe(const NodeParts& node)
    : node_(node), is_possible_(!node.is_follower() && failover::Tickler::check()) {}

bool PortProbe::poll(const View& view) {
  if (node_.clock.now() < due_at_) return false;
  due_at_ = node_.clock.now() + kInterval;
  const std::optional<PortReport> before = std::exchange(ours_, std::nullopt);
  if (is_possible_ && node_.config().failover.probe_ports) ours_ = run_round(view);
  if (!ours_ || !theirs_) ports_.clear();
  return ours_ != before;
}

PortReport PortProbe::run_round(const View& view) {
  const Config& config = node_.config();
  PortReport report;
  if (const auto here = interface_addresses(); here && !view.is_cut_off)
    report.sources = client_addresses(config, *here);
  std::vector<IpEndpoint> addresses = report.sources;
  // Only the first address of a family is certain to be in the network of the probes.
  for (const IpEndpoint& source : report.sources) {
    const std::vector<IpAddress> vips = parse_vip_addresses(config.failover.vip_address);
    const auto vip = std::ranges::find(vips, source.address.is_v6, &IpAddress::is_v6);
    if (view.holds_vip && vip != vips.end()) addresses.push_back({*vip, 0});
  }
  report.ports = client_ports(config, addresses);
  if (!theirs_) return report;

  std::map<std::string, Port> known = std::exchange(ports_, {});
  for (const IpEndpoint& endpoint : report.ports) {
    const std::string name = format_endpoint(endpoint);
    ports_.insert(known.extract(name));
    const bool may_stray =
        view.is_vip_contested && endpoint.address != probe_source(report, endpoint);
    const bool expects_probe =
        view.hears_peer && !may_stray && std::ranges::count(theirs_->probed, endpoint) > 0;
    const PortState::Value state = check(endpoint, ports_[name], expects_probe);
    if (state == PortState::Value::open) report.open.push_back(endpoint);
    if (state == PortState::Value::blocked) report.blocked.push_back(endpoint);
  }
  for (const IpEndpoint& port : theirs_->ports)
    if (const auto from = probe_source(report, port);
        from && view.hears_peer && send_syn(*from, port, node_.clock.now()))
      report.probed.push_back(port);
  return report;
}

PortState::Value PortProbe::check(const IpEndpoint& endpoint, Port& port,
                                  bool expects_probe) const {
  const auto state = port.state.update(expects_probe && port.socket, take_syns(port.socket));
  const auto prober = probe_source(*theirs_, endpoint);
  if (!prober || (port.socket && port.prober == prober)) return state;
  port.prober = *prober;
  port.socket = open_syn_socket(endpoint);
  // Without connect(), the kernel would copy every packet of every client for the filter.
  const SocketAddress peer({*prober, 0});
  if (::connect(port.socket.number(), peer.get(), peer.size()) != 0) port.socket.reset();
  return state;
}

bool PortProbe::blocks_only_standby(bool leads) const {
  if (!ours_ || !theirs_) return false;
  const PortReport& primary = leads ? *ours_ : *theirs_;
  return std::ranges::any_of((leads ? theirs_ : ours_)->blocked, [&](const IpEndpoint& blocked) {
    return std::ranges::count(primary.blocked, blocked.port, &IpEndpoint::port) == 0;
  });
}

void PortProbe::add_to(PairStatus& status) const {
  if (!ours_ || !theirs_ || ours_->sources.empty()) return;
  status.blocked_ports = describe_ports(ours_->blocked);
  if (status.peer.connected) status.peer.blocked_ports = describe_ports(theirs_->blocked);
  const bool is_blocked = !status.blocked_ports.empty() || !status.peer.blocked_ports.empty();
  const bool is_open =
      status.peer.connected && ours_->open == ours_->ports && theirs_->open == theirs_->ports;
  status.failover.client_ports = is_blocked ? "blocked" : is_open ? "open" : "unknown";
}

}  // namespace tandemq
