#include "broker/policy.hpp"

namespace tandemq {

AckPolicy::AckPolicy(const Config& config) : of_node_(node_level(config)) {
  for (const ListenerConfig& listener : config.listeners)
    if (listener.ack) of_listeners_.emplace(listener.url, *listener.ack);
  for (const AckRule& rule : config.acks) {
    const bool is_user = rule.scope == AckRule::Scope::user;
    if (rule.level && is_user) of_users_.emplace(rule.name, *rule.level);
    if (rule.level && !is_user) of_topics_.add(rule.name, *rule.level);
    if (!rule.level && is_user) immediate_users_.emplace(rule.name);
    if (!rule.level && !is_user) immediate_topics_.add(rule.name, true);
  }
}

AckPolicy::Choice AckPolicy::of_client(std::string_view listener, std::string_view user) const {
  if (const auto one = of_users_.find(user); one != of_users_.end()) return {one->second, By::user};
  if (const auto one = of_listeners_.find(listener); one != of_listeners_.end())
    return {one->second, By::listener};
  return {of_node_, By::node};
}

}  // namespace tandemq
