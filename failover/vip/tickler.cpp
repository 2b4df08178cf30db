#include "failover/vip/tickler.hpp"

#include "base/fmt.hpp"
#include "base/os/socket_address.hpp"
#include "config/vip_addresses.hpp"
#include "failover/vip/tickle.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace tandemq::failover {
namespace {

constexpr Milliseconds kAddressEvery = 20ms;
constexpr Seconds kAddressMax = 30s;  // The longest wait for the virtual IP.
// Neighbours need a moment to learn that the address has moved. Earlier replies go to the old
// machine, and a client's kernel replies at most twice a second.
constexpr Milliseconds kSettle = 40ms;
constexpr Milliseconds kRounds[] = {600ms, 2'000ms};  // The pauses before the repeats.
// 100,000 segments per second, which burdens neither a network card nor the core thread.
constexpr std::size_t kBurst = 500;
constexpr Milliseconds kBurstEvery = 5ms;
constexpr std::uint32_t kOtherSequence = 0x5A5A5A5B;

// A raw socket would receive a copy of every incoming TCP segment, so a filter drops them all.
int open_raw(int family) {
  const int socket =
      ::socket(family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, static_cast<int>(IPPROTO_TCP));
  if (socket < 0) return -1;
  sock_filter nothing{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog filter{1, &nothing};
  ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
  return socket;
}

}  // namespace

Tickler::Tickler(asio::io_context& io, const std::string& vip, Log log,
                 std::function<bool()> is_routed_here)
    : timer_(io),
      vips_(parse_vip_addresses(vip)),
      log_(std::move(log)),
      is_routed_here_(std::move(is_routed_here)) {}

Result<void> Tickler::check() {
  if (Descriptor(open_raw(AF_INET))) return {};
  return failure(errno == EPERM ? "it needs CAP_NET_RAW" : std::string(std::strerror(errno)));
}

void Tickler::tickle(std::vector<FourTuple> clients) {
  stop();
  clients_ = std::move(clients);
  if (!vips_.empty())
    std::erase_if(clients_, [this](const FourTuple& one) {
      return std::find(vips_.begin(), vips_.end(), one.ours.address) == vips_.end();
    });
  if (clients_.empty()) return;
  next_ = round_ = 0;
  deadline_ = std::chrono::steady_clock::now() + kAddressMax;
  await_address();
}

void Tickler::stop() {
  timer_.cancel();
  clients_.clear();
  sockets_.clear();
}

void Tickler::later(Milliseconds pause, void (Tickler::*step)()) {
  timer_.expires_after(pause);
  timer_.async_wait([this, step](const asio::error_code& error) {
    if (!error && !clients_.empty()) (this->*step)();
  });
}

// Without vip.address, keeps only the clients whose address is already on this machine.
void Tickler::await_address() {
  // Binding alone would not tell: net.ipv4.ip_nonlocal_bind lets it succeed everywhere.
  const auto here = interface_addresses().value_or(std::vector<InterfaceAddress>());
  const auto is_here = [&here](const FourTuple& one) {
    return std::ranges::any_of(here,
                               [&](const auto& own) { return own.address == one.ours.address; });
  };
  if (vips_.empty()) {
    std::erase_if(clients_, [&](const FourTuple& one) { return !is_here(one); });
    if (clients_.empty()) return;
  } else if (!std::all_of(clients_.begin(), clients_.end(), is_here) ||
             (is_routed_here_ && !is_routed_here_())) {
    if (std::chrono::steady_clock::now() < deadline_)
      return later(kAddressEvery, &Tickler::await_address);
    log_("failover: idle clients are not woken: this node does not have vip.address");
    return clients_.clear();
  }
  log_(fmt::format("failover: {} idle clients of the old primary are woken", clients_.size()));
  later(kSettle, &Tickler::send_some);
}

int Tickler::socket_of(const FourTuple& client) {
  const auto [found, is_new] = sockets_.try_emplace(client.ours.address);
  Descriptor& socket = found->second;
  if (!is_new) return socket.number();
  socket.reset(open_raw(client.ours.address.is_v6 ? AF_INET6 : AF_INET));
  const SocketAddress us({client.ours.address, 0});  // A raw socket has no port.
  if (socket && ::bind(socket.number(), us.get(), us.size()) != 0) socket.reset();
  return socket.number();
}

// Skips unreachable clients, and waits when the send queue is full.
void Tickler::send_some() {
  for (std::size_t i = 0; i < kBurst && next_ < clients_.size(); ++i, ++next_) {
    const FourTuple& client = clients_[next_];
    const int socket = socket_of(client);
    if (socket < 0) continue;
    const auto segment = ack_segment(client, sequence_);
    const SocketAddress them({client.theirs.address, 0});
    const ssize_t size =
        ::sendto(socket, segment.data(), segment.size(), MSG_NOSIGNAL, them.get(), them.size());
    if (size > 0) ++sent_;
    if (size < 0 && (errno == EAGAIN || errno == ENOBUFS)) break;
  }
  if (next_ < clients_.size()) return later(kBurstEvery, &Tickler::send_some);
  sockets_.clear();
  if (round_ == std::size(kRounds)) return clients_.clear();
  next_ = 0;
  sequence_ += kOtherSequence;
  later(kRounds[round_++], &Tickler::send_some);
}

}  // namespace tandemq::failover
