#include "server/net/change_harm.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "bridge/bridge_topics.hpp"
#include "config/options/options.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kHarmPageSessions = 5'000;

// Returns the expiry interval that the session of an MQTT 3 client gets, in seconds.
std::uint32_t v3_expiry_s(const LimitsConfig& limits) {
  return std::min(limits.session_expiry_v3_s == 0 ? kNeverExpires : limits.session_expiry_v3_s,
                  limits.max_session_expiry_s);
}

bool lowers_a_storage_limit(const LimitsConfig& before, const LimitsConfig& after) {
  return after.max_queued_messages < before.max_queued_messages ||
         after.max_queued_bytes < before.max_queued_bytes ||
         after.bridge_queued_messages < before.bridge_queued_messages ||
         after.bridge_queued_bytes < before.bridge_queued_bytes ||
         after.max_session_expiry_s < before.max_session_expiry_s ||
         v3_expiry_s(after) < v3_expiry_s(before) || after.max_will_bytes < before.max_will_bytes ||
         after.max_retained_messages < before.max_retained_messages ||
         after.max_retained_bytes < before.max_retained_bytes;
}

// Returns whether the policies for full queues change, and one of the new ones is drop_oldest.
bool may_drop_more(const Config& before, const Config& after) {
  const ConfigOption& rules = *find_option("queue_full");
  if (values_of(before, rules) == values_of(after, rules)) return false;
  return after.queue_full.usual == QueueFull::drop_oldest ||
         std::ranges::count(after.queue_full.rules, QueueFull::drop_oldest,
                            &QueueFullRule::policy) > 0;
}

// Returns a sentence if the bridge would abandon messages that wait for it at the other site, or
// else "". Only the other site could count them.
std::string remote_harm(const BridgeSettings& before, const BridgeSettings& next) {
  if (before.clean_session) return {};
  const bool keeps_session = next.client_id == before.client_id && !next.clean_session;
  const BridgeLineIndex incoming(next.topics, BridgeDirection::in);
  std::vector<std::string> filters;
  for (const BridgeTopic& line : before.topics)
    if (std::string filter = line.remote_prefix + line.filter;
        comes_in(line) && !(keeps_session && incoming.covers(filter)))
      filters.push_back(std::move(filter));
  if (filters.empty()) return {};
  return fmt::format(
      "The bridge '{}' abandons any messages to '{}'{} that wait at the other site for '{}'.",
      before.name, filters.front(),
      filters.size() > 1 ? " and " + plural(filters.size() - 1, "more filter") : "",
      before.client_id);
}

}  // namespace

ChangeHarm::ChangeHarm(const Config& before, const Config& after,
                       const std::optional<std::vector<BridgeSettings>>& bridges,
                       std::set<std::string> deleted_users)
    : before_(before.limits),
      after_(after.limits),
      drops_more_(may_drop_more(before, after)),
      cluster_(after.cluster_id),
      deleted_users_(std::move(deleted_users)),
      expiry_before_(before),
      expiry_after_(after) {
  const ConfigOption& rules = *find_option("mqtt.message_expiry");
  changes_expiry_ =
      expiry_after_.has_rules() && (values_of(before, rules) != values_of(after, rules) ||
                                    before.mqtt.dead_letter_topic != after.mqtt.dead_letter_topic);
  if (bridges)
    for (const BridgeSettings& bridge : *bridges) bridges_[bridge.name] = bridge;
  is_done_ = !lowers_a_storage_limit(before_, after_) && !drops_more_ && bridges_.empty() &&
             deleted_users_.empty() && !changes_expiry_;
}

void ChangeHarm::Tally::add(std::uint64_t session_messages) {
  if (session_messages > 0) ++sessions;
  messages += session_messages;
}

void ChangeHarm::count_page(const State& state) {
  // A message that is only on disk always counts, because its topic is unknown.
  const auto count_expiring = [this](const MessageRef& body) {
    if (!body || expiry_after_.deadline(*body) < expiry_before_.deadline(*body)) ++expiring_;
  };
  std::size_t work = kHarmPageSessions;
  if (changes_expiry_ && !retained_.done) {
    std::vector<TopicTree::Found> page;
    state.retained_topics().walk(retained_, work, page);
    for (const TopicTree::Found& topic : page) count_expiring(state.retained(topic.value));
    return;
  }
  const std::size_t end = std::min(next_session_ + kHarmPageSessions, state.session_slots());
  for (; next_session_ < end; ++next_session_, next_sequence_ = 0) {
    const Session* const session = state.session(static_cast<SessionId>(next_session_));
    if (session == nullptr || !session->persistent) continue;
    const Outgoing& queue = session->outgoing;
    for (auto i = queue.first_from(next_sequence_); changes_expiry_ && i < queue.size(); ++i) {
      next_sequence_ = queue[i].sequence;
      if (--work == 0) return;
      if (queue[i].phase != DeliveryPhase::released) count_expiring(queue[i].message());
    }
    count_queue(state, *session);
    if (shortens(*session)) ++shortened_sessions_;
    if (deleted_users_.contains(session->user_name)) discarded_.add(session->outgoing.size());
  }
  is_done_ = end == state.session_slots();
  if (!is_done_) return;
  describe(state);
  for (const auto& [name, stored] : state.bridges())
    if (bridges_.contains(name) && bridges_.at(name).text != stored.settings)
      replaced_bridges_.push_back(stored.settings);
}

std::vector<std::string> ChangeHarm::count_all(const State& state) {
  while (!is_done_) count_page(state);
  return sentences();
}

std::vector<std::string> ChangeHarm::sentences() const {
  std::vector<std::string> all = sentences_;
  for (const std::string& text : replaced_bridges_) {
    const auto parsed = parse_bridges(text, "", cluster_);
    if (!parsed || parsed->empty()) continue;  // Such a bridge does not run.
    std::string harm = remote_harm(parsed->front(), bridges_.at(parsed->front().name));
    if (!harm.empty()) all.push_back(std::move(harm));
  }
  return all;
}

// A limit in bytes is converted with the average size of the messages, so that no queue is read.
void ChangeHarm::count_queue(const State& state, const Session& session) {
  const std::uint64_t count = session.outgoing.queued_count();
  const std::uint64_t bytes = session.outgoing.queued_bytes();
  if (count == 0) return;
  const BridgeSet* bridge = state.bridge_of(session);
  const QueueLimits old = queue_limits(before_, session, bridge);
  BridgeSet changed{};
  if (bridge != nullptr && bridges_.contains(bridge->name)) {
    changed.queue_messages = bridges_.at(bridge->name).queue_messages;
    changed.queue_bytes = bridges_.at(bridge->name).queue_bytes;
    bridge = &changed;
  }
  const QueueLimits next = queue_limits(after_, session, bridge);
  std::uint64_t kept = count;
  if (count > next.messages && (drops_more_ || next.messages < old.messages)) kept = next.messages;
  if (bytes > next.bytes && (drops_more_ || next.bytes < old.bytes)) {
    kept = std::min(kept, next.bytes / ((bytes + count - 1) / count));
    is_excess_estimated_ = true;
  }
  excess_.add(count - kept);
}

// A session does not record its MQTT version, so its interval identifies it as one of MQTT 3.
bool ChangeHarm::shortens(const Session& session) const {
  if (session.client_id.starts_with(kBridgePrefix)) return false;
  const std::uint32_t expiry_s = std::min(session.expiry_s, before_.max_session_expiry_s);
  return expiry_s >
         (expiry_s == v3_expiry_s(before_) ? v3_expiry_s(after_) : after_.max_session_expiry_s);
}

void ChangeHarm::describe(const State& state) {
  const auto falls_below = [this](std::uint64_t LimitsConfig::*limit, std::uint64_t used) {
    return after_.*limit < std::min(before_.*limit, used);
  };
  if (excess_.messages > 0)
    sentences_.push_back(fmt::format(
        "The queue limits leave no room for {}{} of {}.", is_excess_estimated_ ? "about " : "",
        plural(excess_.messages, "queued message"), plural(excess_.sessions, "session")));
  if (discarded_.messages > 0)
    sentences_.push_back(fmt::format("This deletes {} of {}.",
                                     plural(discarded_.messages, "queued message"),
                                     plural(discarded_.sessions, "session")));
  if (expiring_ > 0)
    sentences_.push_back(fmt::format("Up to {} will expire sooner, or at once.",
                                     plural(expiring_, "queued or retained message")));
  if (shortened_sessions_ > 0)
    sentences_.push_back(fmt::format(
        "From the next connection on, {} will {}.", plural(shortened_sessions_, "session"),
        after_.max_session_expiry_s == 0 ? "end when the client disconnects" : "expire sooner"));
  if (falls_below(&LimitsConfig::max_will_bytes, state.will_bytes()))
    sentences_.push_back(
        fmt::format("The limit is too low for {}, so clients with a will are refused.",
                    plural(state.wills().size(), "stored will")));
  if (falls_below(&LimitsConfig::max_retained_messages, state.retained_topics().size()) ||
      falls_below(&LimitsConfig::max_retained_bytes, state.retained_bytes()))
    sentences_.push_back(fmt::format("The limit is too low for {}, so new ones are refused.",
                                     plural(state.retained_topics().size(), "retained message")));
}

}  // namespace tandemq
