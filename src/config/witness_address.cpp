#include "config/witness_address.hpp"

#include "base/text.hpp"
#include "config/config.hpp"
#include "config/host_port.hpp"

namespace tandemq {

bool is_pair_name(std::string_view name) {
  constexpr std::size_t kSizeMax = 100;  // Two node ids and a random suffix fit.
  return !name.empty() && name.size() <= kSizeMax && is_alphanumeric_or("-_", name);
}

Result<WitnessAddress> parse_witness_address(const std::string& text) {
  std::string_view pair = text;
  const std::string_view endpoint = take_until(pair, '/');
  const auto parsed = parse_host_port(endpoint);
  if (parsed && parsed->port != 0 && is_alphanumeric_or("-_.:[]%", endpoint) && is_pair_name(pair))
    return WitnessAddress{std::string(endpoint), std::string(pair)};
  return failure(
      "witness.address = '{}': expected HOST:PORT/NAME, where NAME has letters, digits, '-' or '_'",
      text);
}

void check_witness_settings(const Config& config, std::vector<Finding>& findings) {
  const WitnessConfig& witness = config.witness;
  if (!witness.address.empty()) {
    if (const auto parsed = parse_witness_address(witness.address); !parsed)
      add_error(findings, parsed.error().text);
    if (!witness.etcd.empty() || !witness.kubernetes_lease.empty())
      add_error(findings,
                "witness.address and another witness are set: a pair has one witness. Remove one");
  }
  if (witness.listen.empty()) return;
  if (const auto parsed = parse_host_port(witness.listen); !parsed)
    add_error(findings, "witness.listen = " + parsed.error().text);
  if (is_in_pair(config))
    add_error(findings,
              "witness.listen is set on a node of a pair: a witness needs a third machine");
}

}  // namespace tandemq
