#include "base/os/neighbours.hpp"

#include "base/os/descriptor.hpp"
#include "base/os/socket_address.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>

#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netpacket/packet.h>
#include <poll.h>

namespace tandemq {
namespace {

constexpr Milliseconds kNeighbourResponseTime = 250ms;
constexpr int kCancelCheckMs = 25;
constexpr ByteView kArpRequest("\0\1\x08\0\6\4\0\1", 8);  // Ethernet, IPv4, their sizes, request.

template <class Address>
bool send_query(const Descriptor& socket, ByteView packet, const Address& to) {
  return socket && ::sendto(socket.number(), packet.data(), packet.size(), MSG_DONTWAIT,
                            reinterpret_cast<const sockaddr*>(&to), sizeof to) > 0;
}

// The next two return the socket for the responses. On failure it is empty, and errno is set.
Descriptor send_arp_probe(ByteView target, unsigned interface, ByteView own_mac) {
  std::string packet(kArpRequest);
  packet.append(own_mac).append(target.size() + ETH_ALEN, '\0').append(target);
  sockaddr_ll to{AF_PACKET, htons(ETH_P_ARP), static_cast<int>(interface), 0, 0, ETH_ALEN, {}};
  std::memset(to.sll_addr, 0xFF, ETH_ALEN);
  Descriptor socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, to.sll_protocol));
  if (!send_query(socket, packet, to)) socket.reset();
  return socket;
}

Descriptor send_solicitation(ByteView target, unsigned interface, ByteView own_mac) {
  constexpr int kHopLimit = 255;  // Hosts ignore any other value.
  std::string packet(sizeof(icmp6_hdr), '\0');
  packet[0] = static_cast<char>(ND_NEIGHBOR_SOLICIT);
  packet.append(target).append({ND_OPT_SOURCE_LINKADDR, 1}).append(own_mac);
  // The solicited-node multicast address ends with the last three bytes of the target.
  sockaddr_in6 to{AF_INET6, 0, 0, {}, interface};
  std::ranges::copy(parse_ip_address("ff02::1:ff00:0")->bytes, to.sin6_addr.s6_addr);
  std::memcpy(&to.sin6_addr.s6_addr[13], &target[13], 3);
  Descriptor socket(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6));
  if (socket)
    ::setsockopt(socket.number(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &kHopLimit, sizeof kHopLimit);
  if (!send_query(socket, packet, to)) socket.reset();
  return socket;
}

// The next two return the MAC address for which the packet claims `target`, or "".
ByteView claimant_in_arp(Reader packet, ByteView target) {
  packet.bytes(kArpRequest.size());
  const ByteView mac = packet.bytes(ETH_ALEN);
  return packet.bytes(target.size()) == target ? mac : ByteView();
}

ByteView claimant_in_advertisement(Reader packet, ByteView target) {
  const std::uint8_t type = packet.u8();
  packet.bytes(sizeof(icmp6_hdr) - 1);
  if (type != ND_NEIGHBOR_ADVERT || packet.bytes(target.size()) != target) return {};
  while (packet.ok()) {
    const std::uint8_t option = packet.u8();
    const ByteView value = packet.bytes(std::max<std::size_t>(packet.u8(), 1) * 8 - 2);
    if (option == ND_OPT_TARGET_LINKADDR) return value.substr(0, ETH_ALEN);
  }
  return {};
}

}  // namespace

Result<std::set<std::string>> other_holders_of(const IpAddress& address,
                                               const std::atomic<bool>& cancelled) {
  const TRY(here, interface_addresses());
  std::set<std::string> holders;
  const auto own = std::ranges::find(*here, address, &InterfaceAddress::address);
  if (own == here->end() || !own->running) return holders;
  const std::string name = own->label.substr(0, own->label.find(':'));
  const auto card = std::ranges::find_if(
      *here, [&](const auto& entry) { return entry.label == name && !entry.mac.empty(); });
  if (card == here->end()) return holders;  // A tunnel has no neighbours.

  const ByteView target(reinterpret_cast<const char*>(address.bytes.data()), address.size());
  const auto send = address.is_v6 ? send_solicitation : send_arp_probe;
  const auto claimant_in = address.is_v6 ? claimant_in_advertisement : claimant_in_arp;
  const Descriptor socket = send(target, ::if_nametoindex(name.c_str()), card->mac);
  if (!socket) return failure("no query can be sent on {}: {}", name, std::strerror(errno));
  const auto until = std::chrono::steady_clock::now() + kNeighbourResponseTime;
  while (!cancelled && std::chrono::steady_clock::now() < until) {
    pollfd readable{socket.number(), POLLIN, 0};
    ::poll(&readable, 1, kCancelCheckMs);
    std::array<char, 256> packet{};
    const ssize_t size = ::recv(socket.number(), packet.data(), packet.size(), MSG_DONTWAIT);
    if (size <= 0) continue;
    const ByteView mac = claimant_in(Reader(ByteView(packet.data(), packet.data() + size)), target);
    // Linux responds on each of its cards in that network.
    if (mac.empty() || std::ranges::count(*here, mac, &InterfaceAddress::mac) > 0) continue;
    std::string text;
    for (const char byte : mac)
      append_item(text, format_hex(static_cast<unsigned char>(byte), 2), ":");
    holders.insert(text);
  }
  return holders;
}

std::optional<std::uint64_t> neighbour_table_max(bool is_v6) {
  struct {
    nlmsghdr header{NLMSG_LENGTH(sizeof(ndtmsg)), RTM_GETNEIGHTBL, NLM_F_REQUEST | NLM_F_DUMP, 0,
                    0};
    ndtmsg table{};
    std::array<char, 4'096> attributes{};
  } message;
  message.table.ndtm_family = is_v6 ? AF_INET6 : AF_INET;
  // The first message of the response describes the table, and the others its interfaces.
  const Descriptor socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
  if (::send(socket.number(), &message, message.header.nlmsg_len, 0) < 0 ||
      ::recv(socket.number(), &message, sizeof message, MSG_DONTWAIT) < 0 ||
      message.header.nlmsg_type != RTM_NEWNEIGHTBL)
    return std::nullopt;
  struct {
    rtattr header;
    std::uint32_t value;
  } attribute{};
  for (std::size_t at = 0; at + sizeof attribute <= message.attributes.size();) {
    std::memcpy(&attribute, &message.attributes[at], sizeof attribute);
    if (attribute.header.rta_len == 0) break;
    if (attribute.header.rta_type == NDTA_THRESH3) return attribute.value;
    at += RTA_ALIGN(attribute.header.rta_len);
  }
  return std::nullopt;
}

}  // namespace tandemq
