// Checks of a mutation before State::apply(), which ENSUREs the same conditions. Recovery and the
// standby run them, so that no stored or replicated mutation ends the process.
#include "mqtt/topic/name.hpp"
#include "storage/state/rows.hpp"
#include "storage/state/state.hpp"

#include <string_view>
#include <type_traits>

namespace tandemq {
namespace {

constexpr std::string_view kNoSession = "its session is missing";
constexpr std::string_view kNoMessage = "its message is missing";
constexpr std::string_view kNoDelivery = "its delivery is missing";
constexpr std::string_view kBadTopic = "its topic is not valid";

template <class M, class... Kinds>
concept IsOneOf = (std::is_same_v<M, Kinds> || ...);

std::string_view error_in_session(const State&, const Session&,
                                  const IsOneOf<SessionResumed, SessionSuspended, SessionEnded,
                                                Unsubscribed, IncomingAccepted> auto&) {
  return {};
}
std::string_view error_in_session(const State&, const Session&, const Subscribed& m) {
  if (!is_usable_subscription(m.filter, m.identifier))
    return "its filter or identifier is not valid";
  return decode_options(m.options) ? "" : "its options are not valid";
}
std::string_view error_in_session(const State&, const Session& session, const RetainedProgress& m) {
  if (is_shared(m.filter)) return "a shared subscription gets no retained messages";
  return session.filters.contains(m.filter) ? "" : "its subscription is missing";
}
std::string_view error_in_session(const State& state, const Session& session, const Queued& m) {
  const Outgoing& outgoing = session.outgoing;
  if (!state.holds(m.message)) return kNoMessage;
  if (!are_usable_identifiers(m.subscription_ids)) return "an identifier is not valid";
  if (m.sequence < outgoing.next_sequence()) return "a later delivery already exists";
  if (m.packet_id == 0) return {};
  if (outgoing.queued_count() > 0) return "earlier deliveries are still queued";
  if (m.qos == mqtt::QoS::at_most_once) return "QoS 0 has no packet id";
  return outgoing.find_inflight(m.packet_id) ? "its packet id is in use" : "";
}
std::string_view error_in_session(const State&, const Session& session, const Sent& m) {
  const Outgoing& outgoing = session.outgoing;
  if (outgoing.queued_count() == 0) return kNoDelivery;
  const bool qos0 = outgoing[outgoing.inflight_count()].qos == mqtt::QoS::at_most_once;
  if (qos0 != (m.packet_id == 0)) return "its packet id does not match its QoS";
  return !qos0 && outgoing.find_inflight(m.packet_id) ? "its packet id is in use" : "";
}
std::string_view error_in_session(const State&, const Session& session, const Released& m) {
  const auto i = session.outgoing.find_inflight(m.packet_id);
  return i && session.outgoing[*i].phase == DeliveryPhase::sent ? "" : kNoDelivery;
}
std::string_view error_in_session(const State&, const Session& session, const Acknowledged& m) {
  return session.outgoing.find_inflight(m.packet_id) ? "" : kNoDelivery;
}
std::string_view error_in_session(const State&, const Session& session, const Discarded& m) {
  return session.outgoing.find(m.sequence) ? "" : kNoDelivery;
}
std::string_view error_in_session(const State&, const Session& session, const IncomingReleased& m) {
  return session.has_incoming(m.packet_id) ? "" : "its packet id is not in use";
}

std::string_view error_in(const State& state, const SessionOpened& m) {
  if (m.session == SessionId::none || index(m.session) > kSessionSlotsMax)
    return "its session id is not valid";
  if (state.session(m.session) != nullptr) return "its session id is in use";
  return state.find_session(m.client_id) != nullptr ? "its client already has a session" : "";
}
std::string_view error_in(const State& state, const RetainedSet& m) {
  const MessageRef body = state.body(m.message);
  if (!body) return kNoMessage;
  return body->topic.empty() ? kBadTopic : "";
}
std::string_view error_in(const State&, const WillSet& m) {
  return is_usable_will(m) ? "" : "its topic or client id is not valid";
}
std::string_view error_in(const State& state, const WillScheduled& m) {
  return state.wills().contains(m.client_id) ? "" : "its will is missing";
}
std::string_view error_in(const State& state, const TermStart& m) {
  const bool later = state.terms().empty() || state.terms().back().term < m.term;
  return later ? "" : "a later term has already begun";
}
std::string_view error_in(const State& state, const SiteMessageAccepted& m) {
  const SiteMessages& known = state.site_messages();
  if (m.dropped_blocks > 0 && m.dropped_blocks >= known.blocks().size())
    return "its blocks are missing";
  return known.contains({m.high, m.low}) ? "it is a duplicate" : "";
}
std::string_view error_in(const State&, const BridgeSet& m) {
  return m.name == kSiteKey || m.name.starts_with(kConfigKey) ? "its name is not valid" : "";
}
std::string_view error_in(const State&, const SparkplugNoted& m) {
  return is_valid_name(m.topic, {UINT32_MAX, UINT16_MAX}) ? "" : "its topic is not valid";
}
std::string_view error_in(const State&, const ConfigPut& m) {
  return is_config_key(m.key) ? "" : "its key is not valid";
}
template <class M>
std::string_view error_in(const State& state, const M& m) {
  const Session* session = state.session(m.session);
  return session == nullptr ? kNoSession : error_in_session(state, *session, m);
}

}  // namespace

std::string_view State::validation_error(const Mutation& mutation) const {
  const auto validate = [this](const auto& m) -> std::string_view {
    using M = std::decay_t<decltype(m)>;
    if constexpr (std::is_same_v<M, MessageStored>) {
      if (!is_usable_topic(m.message->topic)) return kBadTopic;
      return m.message->id < next_message_id_ ? "a later message already exists" : "";
    } else if constexpr (IsOneOf<M, RetainedCleared, WillCleared, SiteNamed>) {
      return {};
    } else {
      return error_in(*this, m);
    }
  };
  return std::visit(validate, mutation);
}

}  // namespace tandemq
