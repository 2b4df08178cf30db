// `vip list`: which virtual address the clients use. The kernel knows that, so the core thread is
// not asked.
#include "admin/handlers/handlers.hpp"
#include "base/text.hpp"
#include "config/ip_network.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <set>

#include <arpa/inet.h>

namespace tandemq {
namespace {

constexpr std::size_t kHostsShown = 10;
constexpr std::string_view kEstablished = "01";

struct KernelEnd {
  IpAddress address;
  unsigned long port = 0;
};

// "0A0200C0:075B": each 32 bits of the address in the machine's byte order, then the port.
KernelEnd parse_kernel_end(const std::string& text) {
  constexpr std::array<std::uint8_t, 12> kMappedV4 = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
  const std::size_t digits = std::min<std::size_t>(text.find(':'), 32);
  KernelEnd end{{digits == 32, {}},
                std::strtoul(&text[std::min(digits + 1, text.size())], nullptr, 16)};
  auto& bytes = end.address.bytes;
  for (std::size_t at = 0; at + 8 <= std::min(digits, text.size()); at += 8) {
    const auto word =
        static_cast<std::uint32_t>(std::strtoul(text.substr(at, 8).c_str(), nullptr, 16));
    std::memcpy(&bytes[at / 2], &word, sizeof word);
  }
  if (end.address.is_v6 && std::equal(kMappedV4.begin(), kMappedV4.end(), bytes.begin()))
    end.address = {false, {bytes[12], bytes[13], bytes[14], bytes[15]}};
  return end;
}

std::string host_text(const IpAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(address.is_v6 ? AF_INET6 : AF_INET, address.bytes.data(), text.data(),
                     text.size());
}

Result<Json> describe_vip(const std::string& vip, const Config& config) {
  const auto address = parse_ip_address(without_prefix(vip));
  std::size_t count = 0;
  std::set<std::string> hosts;
  // Without IPv6 the second file does not exist.
  std::array<std::ifstream, 2> tables = {std::ifstream("/proc/net/tcp"),
                                         std::ifstream("/proc/net/tcp6")};
  if (!tables[0]) return failure("/proc/net/tcp cannot be read.");
  for (std::ifstream& table : tables) {
    for (std::string line; std::getline(table, line);) {
      std::vector<std::string> fields = split_words(line);
      fields.resize(4);  // Number, our end, the other end, state.
      const KernelEnd ours = parse_kernel_end(fields[1]);
      if (fields[3] != kEstablished || ours.address != address ||
          std::ranges::find(config.listeners, ours.port, &ListenerConfig::port) ==
              config.listeners.end())
        continue;
      ++count;
      if (hosts.size() < kHostsShown) hosts.insert(host_text(parse_kernel_end(fields[2]).address));
    }
  }
  return Json{{"address", vip}, {"connections", count}, {"from", join(hosts, " ")}};
}

Result<RowSource> list_vips(const AdminContext& admin, const Json&) {
  const auto config = current_config(admin);
  if (!config) return tl::unexpected(config.error());
  std::vector<Json> rows;
  for (const std::string& vip : vip_addresses(config->failover.vip_address)) {
    auto row = describe_vip(vip, *config);
    if (!row) return tl::unexpected(std::move(row.error()));
    rows.push_back(std::move(*row));
  }
  return at_once(std::move(rows));
}

}  // namespace

void add_vip_handlers(HandlerTable& table) {
  table.add("vip list", list_vips);
}

}  // namespace tandemq
