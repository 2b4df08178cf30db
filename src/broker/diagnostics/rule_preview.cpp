#include "broker/diagnostics/rule_preview.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "broker/clients/denied_subscriptions.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

struct EffectWords {
  std::string_view name;
  std::string_view noun;
  std::string_view outcome;
};
constexpr std::array<EffectWords, kRuleEffects> kEffectWords = {{
    {"stops", "subscription", "would stop receiving"},
    {"less", "subscription", "would receive fewer topics"},
    {"differs", "subscription", "would lose some topics and gain others"},
    {"more", "subscription", "would receive more topics"},
    {"starts", "subscription", "would start receiving"},
    {"will_refused", "will", "would no longer be published"},
    {"publish_refused", "recently published topic", "would be refused"},
}};

std::string counted_noun(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", format_count(count), noun, count == 1 ? "" : "s");
}

// Appends the part of the session that follows the filter `after`, as far as the page has room.
// Returns whether that was the last part.
bool append_holder(const BrokerContext& context, const Session& session, std::string& after,
                   std::vector<RightsHolder>& page, std::size_t& weight) {
  const Connection* const connection = context.clients.connections.of(session.id);
  const PrincipalView client = identity_of(context.state, session, connection);
  if (client.is_operator) return true;
  RightsHolder& holder = page.emplace_back();
  holder.session = session.id;
  holder.client_id = client.client_id;
  holder.user = client.user;
  holder.roles.assign(client.roles.begin(), client.roles.end());
  holder.topic_rules = client.topic_rules;
  holder.listener = client.listener;
  holder.connected = connection != nullptr;
  holder.opened_at = session.opened_at;
  const auto will = context.state.wills().find(session.client_id);
  if (after.empty() && will != context.state.wills().end()) {
    holder.will_topic = will->second.will.message->topic;
    holder.will_user = will->second.will.user_name;
  }
  weight += page_weight(holder.client_id.size() + holder.user.size() + holder.will_topic.size() +
                        holder.will_user.size());
  for (auto next = session.filters.upper_bound(after); next != session.filters.end(); ++next) {
    if (weight >= kPageRows && !holder.filters.empty()) {
      after = holder.filters.back();
      return false;
    }
    weight += page_weight(next->size());
    holder.filters.push_back(*next);
  }
  return true;
}

bool changes_rights(const AclChange& change, const PrincipalView& client) {
  if (change.before == change.after) return false;
  return change.before == nullptr || change.after == nullptr ||
         change.before->digest(client) != change.after->digest(client);
}

}  // namespace

std::vector<RightsHolder> list_rights_holders(const BrokerContext& context,
                                              SubscriptionCursor& cursor) {
  std::vector<RightsHolder> page;
  const std::size_t end = context.state.session_slots();
  std::uint32_t& next = cursor.session.next;
  std::size_t weight = 0;
  for (std::size_t visits = 0; visits < kPageVisits && weight < kPageRows && next < end; ++visits) {
    const Session* const session = context.state.session(static_cast<SessionId>(next));
    if (session != nullptr && !append_holder(context, *session, cursor.after, page, weight)) break;
    cursor.after.clear();
    ++next;
  }
  cursor.session.done = next >= end;
  return page;
}

Access with_draft_rules(const Access& access, const Config& config, std::string_view path,
                        const std::shared_ptr<const Acl>& draft) {
  Policy policy = access.policy();
  if (path == config.auth.acl_file) policy.acl = draft;
  for (std::size_t i = 0; i < std::min(policy.listeners.size(), config.listeners.size()); ++i)
    if (!path.empty() && config.listeners[i].auth.acl_file.value_or("") == path)
      policy.listeners[i].acl = draft;
  return Access(std::move(policy));
}

std::string_view name(RuleEffect effect) {
  return kEffectWords[static_cast<std::size_t>(effect)].name;
}

RulePreview::RulePreview(const Access& before, const Access& after, std::function<bool()> is_late)
    : before_(before), after_(after), is_late_(std::move(is_late)) {
  const std::size_t listeners = before.policy().listeners.size();
  for (std::size_t i = listeners == 0 ? 0 : 1; i <= listeners; ++i) {
    const auto number = static_cast<std::uint16_t>(i);
    const AclChange change{before.acl(number), after.acl(number)};
    if (std::ranges::count(offline_changes_, change) == 0) offline_changes_.push_back(change);
  }
}

void RulePreview::add_published(std::vector<History::TopicRow> rows) {
  for (History::TopicRow& one : rows)  // The newest comes first.
    published_[one.session].emplace(std::move(one.row.text), one.row.at);
}

void RulePreview::add(const RightsHolder& holder) {
  const PrincipalView client{holder.client_id, holder.user,       holder.roles, false,
                             holder.listener,  holder.topic_rules};
  if (is_late_()) {
    unchecked_ += holder.filters.size();
    return;
  }
  if (!holder.will_topic.empty()) {
    const PrincipalView author{holder.client_id,  holder.will_user, {}, false, 0,
                               holder.topic_rules};
    if (before_.may_while_offline(author, Action::publish, holder.will_topic) &&
        !after_.may_while_offline(author, Action::publish, holder.will_topic))
      record(RuleEffect::will_refused, holder, {}, holder.will_topic);
  }
  const AclChange own{before_.acl(holder.listener), after_.acl(holder.listener)};
  const auto changes = holder.connected ? std::span<const AclChange>(&own, 1)
                                        : std::span<const AclChange>(offline_changes_);
  if (std::ranges::none_of(changes,
                           [&](const AclChange& one) { return changes_rights(one, client); })) {
    checked_ += holder.filters.size();
    return;
  }
  add_publisher(holder, client);
  for (const std::string& filter : holder.filters)
    add_subscription(holder, client, changes, filter);
}

void RulePreview::add_subscription(const RightsHolder& holder, const PrincipalView& client,
                                   std::span<const AclChange> changes, const std::string& filter) {
  if (is_late_()) {
    ++unchecked_;
    return;
  }
  const bool was_granted = before_.grants(client, holder.connected, Action::subscribe, filter);
  const bool is_granted_then = after_.grants(client, holder.connected, Action::subscribe, filter);
  bool keeps = false;
  std::string lost;
  std::string gained;
  const auto judge = [&](const std::string& topic) {
    const bool now =
        was_granted && before_.grants(client, holder.connected, Action::receive, topic);
    const bool then =
        is_granted_then && after_.grants(client, holder.connected, Action::receive, topic);
    keeps = keeps || (now && then);
    if (now && !then && lost.empty()) lost = topic;
    if (then && !now && gained.empty()) gained = topic;
  };
  const auto shared = split_shared(filter);
  const SampleQuery query{shared ? shared->filter : std::string_view(filter), client, changes,
                          before_.policy().dead_letter_topic};
  if ((was_granted || is_granted_then) && !for_each_sample_topic(query, is_late_, judge)) {
    ++unchecked_;
    return;
  }
  ++checked_;
  if (!lost.empty() && !gained.empty())
    record(RuleEffect::differs, holder, filter, lost);
  else if (!lost.empty())
    record(keeps ? RuleEffect::less : RuleEffect::stops, holder, filter, lost);
  else if (!gained.empty())
    record(keeps ? RuleEffect::more : RuleEffect::starts, holder, filter, gained);
}

void RulePreview::add_publisher(const RightsHolder& holder, const PrincipalView& client) {
  const auto topics = published_.extract(holder.session);  // Only the first part gets them.
  if (topics.empty()) return;
  for (const auto& [topic, at] : topics.mapped())
    if (at >= holder.opened_at &&  // Otherwise another session had this id.
        !is_late_() && before_.grants(client, holder.connected, Action::publish, topic) &&
        !after_.grants(client, holder.connected, Action::publish, topic))
      record(RuleEffect::publish_refused, holder, {}, topic);
}

void RulePreview::record(RuleEffect effect, const RightsHolder& holder, std::string_view filter,
                         std::string_view topic) {
  Total& sum = totals_[static_cast<std::size_t>(effect)];
  ++sum.count;
  if (std::exchange(sum.last, holder.session) != holder.session) ++sum.clients;
  if (sum.examples.size() < kExamplesMax)
    sum.examples.push_back({excerpt(holder.client_id), excerpt(holder.user), holder.connected,
                            excerpt(filter), excerpt(topic)});
}

std::string RulePreview::summary(RuleEffect effect) const {
  const EffectWords& words = kEffectWords[static_cast<std::size_t>(effect)];
  return fmt::format("{} of {} {}.", counted_noun(total(effect).count, words.noun),
                     counted_noun(total(effect).clients, "client"), words.outcome);
}

}  // namespace tandemq
