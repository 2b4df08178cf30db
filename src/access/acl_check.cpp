#include "access/acl_check.hpp"

#include "access/lines.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace tandemq {
namespace {

// Returns a warning about the text after "topic" or "pattern", or "". `section` is the keyword of
// the last user, role or group line.
std::string rule_warning(bool is_pattern, std::string_view section, std::string_view rule) {
  std::string_view filter = rule;
  const std::string_view first = take_word(filter);
  if (filter.empty() && parse_rule_kind(first))
    return fmt::format("the topic is missing, so this rule is about a topic named '{}'", first);
  if (filter.empty()) filter = first;
  if (is_shared(filter) || filter.starts_with(kQueuePrefix))
    return "rules apply to the filter after $share/GROUP/ or $queue/, so leave out that prefix";
  const bool has_name = filter.find("%c") != filter.npos || filter.find("%u") != filter.npos;
  if (!is_pattern && has_name) return "%c and %u are replaced only in a 'pattern' line";
  if (is_pattern && !has_name && section == "user")
    return "a pattern applies to all clients, not only to the user above";
  return {};
}

std::string user_warning(std::string_view name,
                         const std::function<bool(std::string_view)>& is_user) {
  if (!is_user || is_user(name)) return {};
  return fmt::format("there is no user {} with a password; only a certificate can supply this name",
                     in_quotes(name));
}

}  // namespace

std::vector<AclFinding> check_acl_text(std::string_view text,
                                       const std::function<bool(std::string_view)>& is_user) {
  std::vector<AclFinding> findings = Acl::find_errors(text);
  if (const std::size_t at = find_password_hash(text); at != std::string_view::npos) {
    const auto line = static_cast<std::uint32_t>(std::ranges::count(text.substr(0, at), '\n') + 1);
    if (findings.size() == kAclFindingsMax) findings.pop_back();
    findings.push_back({line, true, "this looks like a password hash, which does not belong here"});
  }
  std::string_view section;
  bool has_rules = false;
  bool has_anonymous_rules = false;
  for (LinesView lines(text); findings.size() < kAclFindingsMax && lines.next();) {
    std::string_view rest = lines.line();
    const std::string_view keyword = take_word(rest);
    std::string warning;
    if (keyword == "user" || keyword == "role" || keyword == "group") section = keyword;
    if (keyword == "user" || keyword == "member") warning = user_warning(rest, is_user);
    if (keyword == "topic" || keyword == "pattern") {
      has_rules = true;
      warning = rule_warning(keyword == "pattern", section, rest);
    }
    if (warning.empty() && keyword == "topic" && section.empty() &&
        !std::exchange(has_anonymous_rules, true))
      warning = "topic rules above the first 'user' line apply only to clients without a user name";
    if (!warning.empty() &&
        std::ranges::find(findings, lines.number(), &AclFinding::line) == findings.end())
      findings.push_back({lines.number(), false, std::move(warning)});
  }
  if (!has_rules && findings.size() < kAclFindingsMax)
    findings.push_back({0, false, "there is no rule, so no client may publish or subscribe"});
  std::ranges::stable_sort(findings, {}, &AclFinding::line);
  return findings;
}

}  // namespace tandemq
