#include "admin/migrate/mosquitto/mosquitto_rights.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <span>

namespace tandemq {
namespace {

using OrderedRules = std::span<const OrderedRule>;
using FilterSet = std::set<std::string>;

// Returns whether one of the rules matches all topics of the filter.
bool is_decided_by(OrderedRules rules, const std::string& filter) {
  return std::ranges::any_of(
      rules, [&](const OrderedRule& rule) { return intersection(rule.filter, filter) == filter; });
}

// Removes "$share/GROUP/", which the plugin matches with its rules, and an ACL file does not.
FilterSet without_share_prefix(const FilterSet& filters) {
  FilterSet inner;
  for (std::string_view filter : filters) {
    if (is_shared(filter)) {
      take_until(filter, '/');
      if (filter != "#") take_until(filter, '/');
    }
    if (!filter.empty()) inner.emplace(filter);
  }
  return inner;
}

// Returns the filters of the grants that no earlier rule hides.
FilterSet visible_grants(OrderedRules rules) {
  FilterSet grants;
  for (std::size_t i = 0; i < rules.size(); ++i)
    if (rules[i].allows && !rules[i].is_copied && !is_decided_by(rules.first(i), rules[i].filter))
      grants.insert(rules[i].filter);
  return grants;
}

class RightsResolver {
 public:
  explicit RightsResolver(const OrderedRights& rights)
      : rights_(rights), subscribable_(without_share_prefix(visible_grants(rights.subscribe))) {}

  [[nodiscard]] ResolvedRights run() const {
    FilterSet denied = holes_in(rights_.send);
    denied.merge(subscribable_parts(holes_in(rights_.receive)));
    for (const std::string& filter : without_share_prefix(holes_in(rights_.subscribe)))
      if (may_read_in(filter)) denied.insert(filter);

    ResolvedRights resolved;
    resolved.rules = lines("write", visible_grants(rights_.send)) +
                     lines("read", subscribable_parts(visible_grants(rights_.receive))) +
                     lines("subscribe", subscribable_) + lines("deny", denied);
    // Without any subscribe rule, every readable topic could be subscribed to.
    if (subscribable_.empty() && std::ranges::any_of(rights_.receive, &OrderedRule::is_copied))
      resolved.rules += lines("subscribe", {"$none"});
    for (const std::string& filter : denied)
      if (allows_in(rights_.send, filter) || may_read_in(filter))
        resolved.narrowed.push_back(filter);
    return resolved;
  }

 private:
  // Returns the part of `filter` that `other` matches too, or all of `filter` if that part depends
  // on the client's name. Returns nothing if the filters have no topic in common.
  [[nodiscard]] std::optional<std::string> common_part(const std::string& filter,
                                                       const std::string& other) const {
    if (auto both = intersection(filter, other)) return both;
    if (rights_.has_patterns && intersection(with_any_client(filter), with_any_client(other)))
      return filter;
    return std::nullopt;
  }

  [[nodiscard]] FilterSet subscribable_parts(const FilterSet& filters) const {
    FilterSet parts;
    for (const std::string& filter : filters)
      for (const std::string& grant : subscribable_)
        if (const auto part = common_part(filter, grant)) parts.insert(*part);
    return parts;
  }

  // Returns the parts of the remaining grants that an earlier rule forbids.
  [[nodiscard]] FilterSet holes_in(OrderedRules rules) const {
    FilterSet holes;
    for (std::size_t i = 0; i < rules.size(); ++i) {
      const OrderedRule& grant = rules[i];
      if (!grant.allows || (!grant.is_copied && is_decided_by(rules.first(i), grant.filter)))
        continue;
      for (std::size_t k = 0; k < i; ++k) {
        if (rules[k].allows) continue;
        const auto part = common_part(rules[k].filter, grant.filter);
        if (part && !is_decided_by(rules.first(k), *part)) holes.insert(*part);
      }
    }
    return holes;
  }

  // Returns whether the rules may allow a topic of the filter.
  [[nodiscard]] bool allows_in(OrderedRules rules, const std::string& filter) const {
    for (std::size_t i = 0; i < rules.size(); ++i) {
      const auto part = common_part(filter, rules[i].filter);
      if (rules[i].allows && part && !is_decided_by(rules.first(i), *part)) return true;
    }
    return false;
  }

  [[nodiscard]] bool may_read_in(const std::string& filter) const {
    return std::ranges::any_of(subscribable_parts({filter}), [this](const std::string& part) {
      return allows_in(rights_.receive, part);
    });
  }

  [[nodiscard]] std::string lines(std::string_view kind, const FilterSet& filters) const {
    std::string text;
    for (const std::string& filter : filters) {
      const bool is_pattern = rights_.has_patterns && with_any_client(filter) != filter;
      text += fmt::format("  {} {} {}\n", is_pattern ? "pattern" : "topic", kind, filter);
    }
    return text;
  }

  const OrderedRights& rights_;
  const FilterSet subscribable_;
};

}  // namespace

std::string with_any_client(std::string_view filter) {
  std::vector<std::string_view> levels = split(filter, '/');
  for (std::string_view& level : levels)
    if (level.find("%c") != level.npos || level.find("%u") != level.npos) level = "+";
  return join(levels, "/");
}

ResolvedRights resolve_rights(const OrderedRights& rights) {
  return RightsResolver(rights).run();
}

}  // namespace tandemq
