#include "access/topic_rules.hpp"

#include "access/lines.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "base/wire.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kTopicRulesMax = 256;  // Per login, because a check may read all of them.

// The values are stored in the log.
enum class NoMatch : std::uint8_t { denied, file_or_denied, file_or_allowed };

struct TopicRule {
  bool allows = true;
  PacketVariants publish = kAllVariants;
  PacketVariants subscribe = kAllVariants;
  bool is_literal = false;  // Whether the topic began with "eq ".
  std::string filter{};
};

// Returns a string's content, or else the JSON text. EMQX accepts both 1 and "1".
std::string rule_word(const StrictJson& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// Narrows the rule by one member of its object. Returns false if the member is not understood.
bool narrow_rule(TopicRule& rule, const std::string& key, const StrictJson& value) {
  const std::string word = rule_word(value);
  if (key == "permission" && (word == "allow" || word == "deny")) {
    rule.allows = word == "allow";
  } else if (key == "action" && (word == "publish" || word == "pub")) {
    rule.subscribe = 0;
  } else if (key == "action" && (word == "subscribe" || word == "sub")) {
    rule.publish = 0;
  } else if (key == "retain" && (word == "true" || word == "1")) {
    rule.publish &= kRetainedVariants;
  } else if (key == "retain" && (word == "false" || word == "0")) {
    rule.publish &= kAllVariants ^ kRetainedVariants;
  } else if (key == "qos") {
    PacketVariants listed = 0;
    for (const std::string& level : split_words(word, "[\", ]")) {
      const auto qos = parse_number<std::uint8_t>(level);
      if (!qos || *qos > 2) return value.is_null();
      for (const bool retain : {false, true}) listed |= packet_variant(*qos, retain);
    }
    rule.publish &= listed;
    rule.subscribe &= listed;
    return listed != 0;
  } else {
    return (key == "action" && word == "all") ||
           (key == "retain" && (word == "all" || value.is_null()));
  }
  return true;
}

// Rewrites placeholders as %c and %u, which EMQX 4 has as whole levels. Returns false if the filter
// has an unknown placeholder, or text that would be mistaken for one.
bool translate_placeholders(std::string& filter) {
  for (const std::string_view name : {"${clientid}", "${username}"}) {
    const std::string mark{'%', name[2]};
    for (const std::string_view level : split(filter, '/'))
      if (level != mark && level.find(mark) != level.npos) return false;
    for (std::size_t at = filter.find(name); at != filter.npos; at = filter.find(name, at))
      filter.replace(at, name.size(), mark);
  }
  return filter.find("${") == filter.npos;
}

// Appends a copy of `rule` for each of `topics`, which is a string or an array of strings.
Result<void> add_rule_topics(std::vector<TopicRule>& rules, TopicRule rule,
                             const StrictJson& topics) {
  for (const StrictJson& topic : topics.is_array() ? topics : StrictJson::array({topics})) {
    const std::string text = rule_word(topic);
    rule.is_literal = text.starts_with("eq ");
    rule.filter = text.substr(rule.is_literal ? 3 : 0);
    if (!topic.is_string() || !is_mqtt_utf8(text) || !is_valid_filter(rule.filter) ||
        is_shared(expand_queue(rule.filter)))
      return failure("{} is not a plain topic filter", in_quotes(text));
    if (!rule.is_literal && !translate_placeholders(rule.filter))
      return failure("{} has an unsupported placeholder", in_quotes(text));
    if (rules.size() == kTopicRulesMax) return failure("it has over {} topics", kTopicRulesMax);
    rules.push_back(rule);
  }
  return {};
}

Result<void> add_listed_rule(std::vector<TopicRule>& rules, const StrictJson& object) {
  const std::string topics = object.contains("topic") ? "topic" : "topics";
  if (!object.contains("permission") || !object.contains("action") || !object.contains(topics))
    return failure("each rule needs permission, action and topic");
  TopicRule rule;
  for (const auto& member : object.items())
    if (member.key() != topics && !narrow_rule(rule, member.key(), member.value()))
      return failure("{} = {} is not supported", in_quotes(member.key()),
                     in_quotes(rule_word(member.value())));
  return add_rule_topics(rules, rule, object[topics]);
}

// Returns whether a rule applies to a topic, or to all topics of a subscription's filter.
bool rule_covers(bool allows, bool is_literal, std::string_view filter, const PrincipalView& client,
                 Action action, std::string_view topic) {
  if (is_literal)  // A subscription that is allowed must get its messages.
    return allows && action == Action::receive ? matches(filter, topic) : filter == topic;
  std::string expanded;
  if (filter.find('%') != filter.npos) {
    if ((filter.find("%c") != filter.npos && is_unsafe_name(client.client_id)) ||
        (filter.find("%u") != filter.npos && is_unsafe_name(client.user)))
      return !allows;
    expanded = expand_pattern(filter, client);
    if (allows && expanded.starts_with('$') && !filter.starts_with('$')) return false;
    filter = expanded;
  }
  return action == Action::subscribe ? intersection(filter, topic) == topic
                                     : matches(filter, topic);
}

}  // namespace

Result<std::string> compile_topic_rules(const StrictJson& login) {
  const auto acl = login.find("acl");
  if (acl == login.end()) return std::string();
  if (!acl->is_structured()) return failure("it is neither an array nor an object");
  std::vector<TopicRule> rules;
  for (const auto& member : acl->items()) {
    TopicRule rule;
    if (acl->is_object() && !narrow_rule(rule, "action", StrictJson(member.key())))
      return failure("{} is not pub, sub or all", in_quotes(member.key()));
    TRY(added, acl->is_object() ? add_rule_topics(rules, rule, member.value())
                                : add_listed_rule(rules, member.value()));
  }
  const bool only_denies = !rules.empty() && std::ranges::none_of(rules, &TopicRule::allows);
  const auto unlisted = only_denies ? NoMatch::file_or_allowed : NoMatch::file_or_denied;
  std::string bytes;
  Writer writer(bytes);
  writer.u8(static_cast<std::uint8_t>(acl->is_object() ? NoMatch::denied : unlisted));
  for (const TopicRule& rule : rules) {
    writer.u8(rule.allows);
    writer.u8(rule.is_literal);
    writer.u8(rule.publish);
    writer.u8(rule.subscribe);
    writer.varint_bytes(rule.filter);
  }
  return bytes;
}

Verdict check_topic_rules(const Acl* acl, const PrincipalView& client, Action action,
                          std::string_view topic) {
  const Verdict of_file = acl == nullptr ? Verdict() : acl->check(client, action, topic);
  if (!of_file.allowed && of_file.line != 0) return of_file;
  if (const auto shared = split_shared(topic); shared && action == Action::subscribe)
    topic = shared->filter;
  Reader reader(client.topic_rules);
  const auto unmatched = static_cast<NoMatch>(reader.u8());
  unsigned undecided = client.variants;
  while (reader.ok() && !reader.done() && undecided != 0) {
    const bool allows = reader.u8() != 0;
    const bool is_literal = reader.u8() != 0;
    const unsigned of_publish = reader.u8();
    const unsigned of_subscribe = reader.u8();
    const std::string_view filter = reader.varint_bytes();
    const unsigned variants = undecided & (action == Action::publish ? of_publish : of_subscribe);
    if (variants == 0 || !rule_covers(allows, is_literal, filter, client, action, topic)) continue;
    if (allows) return {true, 0, true};
    undecided &= ~variants;
  }
  if (undecided == 0 || !reader.ok() || unmatched == NoMatch::denied) return {false, 0, true};
  return acl != nullptr ? of_file : Verdict{unmatched == NoMatch::file_or_allowed, 0, true};
}

}  // namespace tandemq
