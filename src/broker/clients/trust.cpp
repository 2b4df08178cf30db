#include "broker/clients/trust.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "config/rule_text.hpp"
#include "mqtt/topic/name.hpp"

namespace tandemq {
namespace {

// Returns the host that 'address' rules are matched with. A loopback address in a rule means this
// machine, so it does not match a client on the standby's.
std::string_view trusted_host(const Origin& origin) {
  const std::string_view host = host_of(origin.address);
  const auto address = origin.relayed ? parse_ip_address(host) : std::nullopt;
  return address && is_loopback(*address) ? std::string_view() : host;
}

bool has_role(const Step& step, const Connection& connection, TrustRule::Role role) {
  return connection.origin->admin || grants(step.context.policy.config.trust_rules, role,
                                            connection.user_name, trusted_host(*connection.origin));
}

// Returns the part of a rule that would name this client.
std::string rule_subject(const Connection& connection) {
  if (!connection.user_name.empty()) return "user " + connection.user_name;
  const std::string host(trusted_host(*connection.origin));
  return parse_ip_address(host) ? "address " + host : "user NAME";
}

}  // namespace

void check_bridge_claim(Step& step, Connection& connection) {
  if (!connection.bridge) return;
  connection.trusted_bridge =
      connection.origin->bridge || has_role(step, connection, TrustRule::Role::bridge);
  Problems& problems = step.context.telemetry.notes.problems;
  if (connection.trusted_bridge)
    return problems.resolve(ProblemKind::untrusted_bridge, connection.client_id);
  const std::string subject = rule_subject(connection);
  problems.record(
      {ProblemKind::untrusted_bridge, connection.client_id, connection.origin->address, subject},
      step.now);
}

std::string sink_refusal(const Step& step, const Connection& connection,
                         const mqtt::Connect& packet) {
  if (!connection.sink || packet.from_sink_user ||
      has_role(step, connection, TrustRule::Role::sink))
    return {};
  // Never proposes an address: it may be that of a proxy.
  const bool anonymous = connection.user_name.empty();
  return fmt::format(
      "a $sink/ id needs the Unix user {} on this machine, or {}the setting 'auth.trust = sink "
      "user {}'",
      kSinkUser, anonymous ? "a login and " : "", anonymous ? "NAME" : connection.user_name);
}

}  // namespace tandemq
