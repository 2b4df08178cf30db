#include "access/sample_topics.hpp"

#include "mqtt/topic/name.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kSampleBytesMax = 1 << 20;  // For the rules of an ACL, and for all regions.

std::size_t level_count(std::string_view filter) {
  return static_cast<std::size_t>(std::ranges::count(filter, '/')) + 1;
}

// The topics of a subscription that end with another topic, which the client must be allowed to
// read too: dead letters and birth certificates. The subscription's own topics have no prefix.
struct SampleScope {
  std::string prefix;  // Empty, or ends with '/'.
  std::string filter;
};

class TopicSampler {
 public:
  TopicSampler(const SampleQuery& query, const std::function<bool()>& is_late)
      : query_(query), is_late_(is_late), regions_{std::string(query.filter)} {
    scopes_.push_back({"", std::string(query.filter)});
    add_scope(std::string(kCertificatePrefix), "spBv1.0/+/NBIRTH/+");
    add_scope(std::string(kCertificatePrefix), "spBv1.0/+/DBIRTH/+/+");
    if (query.dead_letter_topic.empty()) return;
    const std::string prefix = std::string(query.dead_letter_topic) + "/+/";
    add_scope(prefix, "+/#");
    // A wildcard rule does not match an original topic that begins with '$'.
    if (auto reserved = intersection(query.filter, prefix + "$+/#")) add_region(*reserved);
  }

  // Intersects the regions with one rule that allows for each scope, and with one that denies.
  bool add_rules(const AclChange& change) {
    std::set<std::string> denying;
    for (const SampleScope& scope : scopes_) {
      std::set<std::string> allowing;
      if (!collect(change.before, scope, allowing, denying) ||
          !collect(change.after, scope, allowing, denying) ||
          !split_regions(allowing, scope.filter))
        return false;
    }
    return split_regions(denying, query_.filter);
  }

  bool visit_samples(const std::function<void(const std::string&)>& visit) const {
    const auto offer = [&](const std::string& topic) {
      // The broker publishes nothing else there.
      const bool exists = !topic.starts_with("$sparkplug/") || !birth_of_certificate(topic).empty();
      if (exists && !topic.empty() && topic != "$sparkplug") visit(topic);
    };
    std::size_t levels_max = 0;
    for (const std::string& region : regions_)
      levels_max = std::max(levels_max, level_count(region));
    for (const std::string& region : regions_) {
      if (is_late_()) return false;
      if (!region.ends_with('#')) {
        offer(region);
        continue;
      }
      std::string topic = region.substr(0, region.size() - 1);
      if (!topic.empty()) offer(topic.substr(0, topic.size() - 1));  // "a/#" matches "a".
      topic += '+';
      for (std::size_t levels = level_count(topic); levels <= levels_max + 1; ++levels) {
        if (is_late_()) return false;
        offer(topic);
        topic += "/+";
      }
    }
    return true;
  }

 private:
  void add_scope(const std::string& prefix, const char* rest) {
    auto filter = intersection(query_.filter, prefix + rest);
    if (!filter) return;
    add_region(*filter);
    scopes_.push_back({prefix, std::move(*filter)});
  }

  void add_region(const std::string& filter) {
    if (regions_.insert(filter).second) bytes_ += filter.size();
  }

  bool collect(const Acl* acl, const SampleScope& scope, std::set<std::string>& allowing,
               std::set<std::string>& denying) const {
    if (acl == nullptr) return true;
    LevelsView levels(scope.filter);
    for (std::size_t i = 1; i < level_count(scope.prefix); ++i) levels.next();
    const auto rules = acl->read_rules(
        query_.client, std::string_view(scope.filter).substr(levels.position()), kSampleBytesMax);
    if (!rules) return false;
    for (const Acl::ReadRule& rule : *rules)
      if (!rule.filter.empty() || !scope.prefix.empty())  // An empty client id fills in nothing.
        (rule.denies ? denying : allowing).insert(scope.prefix + rule.filter);
    return !is_late_();
  }

  bool split_regions(const std::set<std::string>& rules, std::string_view scope) {
    if (rules.empty()) return true;
    for (const std::string& region : std::vector<std::string>(regions_.begin(), regions_.end())) {
      const std::optional<std::string> inside = intersection(region, scope);
      if (!inside) continue;
      for (const std::string& rule : rules) {
        if (const auto both = intersection(*inside, rule)) add_region(*both);
        if (bytes_ > kSampleBytesMax || is_late_()) return false;
      }
    }
    return true;
  }

  const SampleQuery& query_;
  const std::function<bool()>& is_late_;
  std::vector<SampleScope> scopes_;
  std::set<std::string> regions_;  // The intersections of the subscription with rules.
  std::size_t bytes_ = 0;          // The total size of regions_.
};

}  // namespace

bool for_each_sample_topic(const SampleQuery& query, const std::function<bool()>& is_late,
                           const std::function<void(const std::string&)>& visit) {
  TopicSampler sampler(query, is_late);
  for (const AclChange& change : query.changes)
    if (!sampler.add_rules(change)) return false;
  return sampler.visit_samples(visit);
}

}  // namespace tandemq
