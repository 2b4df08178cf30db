// `vip list`: which virtual address the clients use. The kernel knows that, so the core thread is
// not asked.
#include "admin/handlers/handlers.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>
#include <set>

namespace tandemq {
namespace {

constexpr std::size_t kHostsShown = 10;
constexpr std::string_view kEstablished = "01";

// "0A0200C0:075B": each 32 bits of the address in the machine's byte order, then the port.
IpEndpoint parse_proc_endpoint(std::string_view text) {
  const std::string_view digits = take_until(text, ':');
  IpAddress address{digits.size() == 32, {}};
  for (std::size_t at = 0; at < address.size() && 2 * at < digits.size(); at += 4) {
    const auto word = parse_number<std::uint32_t>(digits.substr(2 * at, 8), 16).value_or(0);
    std::memcpy(&address.bytes[at], &word, sizeof word);
  }
  return {address.unmapped(), parse_number<std::uint16_t>(text, 16).value_or(0)};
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
      const IpEndpoint ours = parse_proc_endpoint(fields[1]);
      if (fields[3] != kEstablished || ours.address != address ||
          std::ranges::find(config.listeners, ours.port, &ListenerConfig::port) ==
              config.listeners.end())
        continue;
      ++count;
      if (hosts.size() < kHostsShown)
        hosts.insert(format_ip_address(parse_proc_endpoint(fields[2]).address));
    }
  }
  return Json{{"address", vip}, {"connections", count}, {"from", join(hosts, " ")}};
}

Result<RowSource> list_vips(const AdminContext& admin, const Json&) {
  const TRY(config, current_config(admin));
  std::vector<Json> rows;
  for (const std::string& vip : vip_addresses(config->failover.vip_address)) {
    TRY(row, describe_vip(vip, *config));
    rows.push_back(std::move(*row));
  }
  return single_page(std::move(rows));
}

}  // namespace

void add_vip_handlers(HandlerTable& table) {
  table.add("vip list", list_vips);
}

}  // namespace tandemq
