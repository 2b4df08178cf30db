#include "admin/http/sign_on.hpp"

#include "access/digest.hpp"
#include "base/base64.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::size_t kSignOnNameMax = 254;  // Bytes of the longest email address (RFC 5321).
constexpr Seconds kSignOnStreamMax = 5min;

bool is_sign_on_proxy(const Config& config, std::string_view address) {
  const auto peer = parse_ip_address(host_of(address));
  return peer && std::ranges::any_of(config.admin_sso_proxies, [&](const std::string& proxy) {
           const auto network = parse_ip_network(proxy);
           return network && network->contains(peer->unmapped());
         });
}

// Compares the end of "USER:PASSWORD", because either part may contain a colon.
bool has_basic_password(std::string_view basic, std::string_view password) {
  const std::string login = decode_base64(basic).value_or("");
  const std::string ending = std::string(":").append(password);
  return login.size() >= ending.size() &&
         equal_in_constant_time(login.substr(login.size() - ending.size()), ending);
}

std::optional<ConsoleRole> role_of_groups(const Config& config, std::string_view groups) {
  std::optional<ConsoleRole> highest;
  for (std::string_view rule : config.admin_sso_groups) {
    const auto role = parse_console_role(take_word(rule));
    for (const std::string_view group : split(groups, ','))
      if (trim(group) == rule && role > highest) highest = role;
  }
  return highest;
}

}  // namespace

ConsoleCallbacks::SessionResult check_sign_on(const Config& config, std::string_view secret,
                                              const SignOnHeaders& headers,
                                              std::string_view address) {
  ConsoleSession session;
  const auto refused = [&session](const std::string& cause) {
    return tl::unexpected(ConsoleRefusal{ConsoleRefusal::Cause::denied, cause, session.user});
  };
  if (!is_sign_on_proxy(config, address)) return refused("the address is not in admin.sso_proxy");
  if (!has_basic_password(headers.basic, secret))
    return refused("the proxy did not send the password of admin.sso_secret_file");
  // A proxy that appends its values would let the browser supply the others.
  if (headers.users.size() != 1 || headers.groups.size() > 1)
    return refused("X-Forwarded-User or X-Forwarded-Groups is repeated");
  const std::string& person = headers.users.front();
  if (person.empty() || person.size() > kSignOnNameMax || sanitize(person) != person ||
      person.find(',') != person.npos)
    return refused("X-Forwarded-User needs 1 to 254 bytes of printable UTF-8 without a comma");
  session.user = "sso/" + person;  // The name of an account cannot contain a slash.
  const auto role = role_of_groups(config, join(headers.groups));
  if (!role) return refused("admin.sso_group lists no group of " + person);
  session.role = *role;
  session.token = session.user;  // ConsoleLimits counts requests by token.
  const Seconds idle = config.auth.console_idle_timeout;
  session.sign_on_lifetime = idle > 0s ? std::min(idle, kSignOnStreamMax) : kSignOnStreamMax;
  return session;
}

}  // namespace tandemq
