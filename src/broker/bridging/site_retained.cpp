#include "broker/bridging/site_retained.hpp"

#include "mqtt/topic/name.hpp"
#include "mqtt/via.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kClockAheadMax = 10s;

// The time and site of a publication. Both sites order these in the same way.
using RetainedStamp = std::pair<std::int64_t, std::string_view>;

RetainedStamp stamp_of(const Sites& sites, const Message& message) {
  if (message.via)
    if (const auto via = mqtt::parse_via(*message.via)) return {via->published_ms, via->origin};
  return {message.published_at.ms, sites.own};
}

// Only the comparison is clamped. The time in tandemq-via is part of the message's identity, and a
// site with a fast clock accepts only a later one.
RetainedStamp clamped_stamp_of(const Sites& sites, const Message& message) {
  RetainedStamp stamp = stamp_of(sites, message);
  const Instant arrived_at = message.published_at;
  if (stamp.first > (arrived_at + kClockAheadMax).ms) stamp.first = arrived_at.ms;
  return stamp;
}

// Also true for a message from an untrusted bridge.
bool is_of_this_site(const Sites& sites, const Message& message) {
  return stamp_of(sites, message).second == sites.own;
}

}  // namespace

bool is_outdated(const Step& step, const Message& message, SessionId publisher) {
  const Sites& sites = step.context.sites;
  if (is_of_this_site(sites, message) || publisher == SessionId::none) return false;
  const MessageRef held = step.state.find_retained(message.topic);
  if (!held || stamp_of(sites, message) >= clamped_stamp_of(sites, *held)) return false;
  // A site that never gets our message cannot correct its time, so its clock must not matter.
  const Session& bridge = *step.state.session(publisher);
  const bool came_from_there = held->client_id() == bridge.client_id;
  if (came_from_there && stamp_of(sites, message).second == stamp_of(sites, *held).second)
    return false;
  return std::ranges::any_of(
      bridge.filters, [&](const std::string& filter) { return matches(filter, message.topic); });
}

void outdate_retained(Step& step, Message& message) {
  Sites& sites = step.context.sites;
  if (sites.own.empty() || !is_of_this_site(sites, message)) return;
  const MessageRef held = step.state.find_retained(message.topic);
  if (!held || stamp_of(sites, message) >= stamp_of(sites, *held)) return;
  const std::int64_t held_ms = std::min(stamp_of(sites, *held).first, INT64_MAX - 1);
  const auto via = message.via ? mqtt::parse_via(*message.via) : std::nullopt;
  message.via = std::make_shared<const std::string>(
      mqtt::first_via(held_ms + 1, identity_number(sites, message),
                      via ? via->sites : std::string_view(sites.own)));
}

}  // namespace tandemq
