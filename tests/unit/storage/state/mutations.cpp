#include "tests/unit/storage/state/mutations.hpp"

#include <utility>

namespace tandemq::tests {

using mqtt::QoS;

SessionOpened opened(SessionId id, std::string client_id, bool persistent) {
  return {id, std::move(client_id), "", 60, Instant{1}, persistent};
}

MessageStored stored(std::uint64_t id, std::string topic, std::string payload) {
  Message message;
  message.id = static_cast<MessageId>(id);
  message.topic = std::move(topic);
  message.payload = std::move(payload);
  return {std::make_shared<const Message>(std::move(message))};
}

Queued queued(SessionId session, std::uint64_t message, std::uint64_t sequence,
              std::uint16_t packet_id) {
  Queued out;
  out.session = session;
  out.sequence = sequence;
  out.message = static_cast<MessageId>(message);
  out.qos = QoS::exactly_once;
  out.packet_id = packet_id;
  return out;
}

WillSet will_of(std::string client_id) {
  WillSet will;
  will.client_id = std::move(client_id);
  will.user_name = "user";
  will.message = stored(0, "last", "words").message;
  return will;
}

std::vector<Mutation> RandomSteps::next(const State& state) {
  now_ms_ += random_.below(50);
  if (random_.once_in(12)) return of_will(state);
  if (random_.once_in(20)) return {of_site(state)};
  if (random_.once_in(3)) return message(state);
  const std::string client = random_.once_in(6) ? "heir" : client_id();
  if (const Session* session = state.find_session(client)) return of_session(state, *session);
  SessionOpened open = opened(state.free_session_id(), client, persistent());
  open.at = Instant{now_ms_};
  return {open};
}

std::vector<Mutation> RandomSteps::of_session(const State& state, const Session& session) {
  const Instant now{now_ms_};
  switch (random_.below(12)) {
    case 0:
      if (!random_.once_in(3)) return {};
      return {SessionEnded{session.id}};
    case 1:
      return {SessionSuspended{session.id, 60 + random_.below(2), now}};
    case 2:
      return {SessionResumed{session.id, "u" + std::to_string(random_.below(2)), 60, now}};
    case 3:
      return {Subscribed{session.id, topic(), static_cast<std::uint8_t>(random_.below(3)),
                         random_.below(9)}};
    case 4:
      if (now_ms_ % 2 == 0 && !session.filters.empty())
        return {RetainedProgress{session.id, *session.filters.begin(), topic(), now_ms_ % 3 == 0}};
      return {Unsubscribed{session.id, topic()}};
    case 5:
      return of_incoming(session);
    case 6:
      // Ends, and its id goes to another client at once.
      if (!random_.once_in(3) || state.find_session("heir") != nullptr) return {};
      return {SessionEnded{session.id}, opened(session.id, "heir", persistent())};
    default:
      return of_delivery(session);
  }
}

std::vector<Mutation> RandomSteps::of_delivery(const Session& session) {
  const Outgoing& outgoing = session.outgoing;
  if (outgoing.size() == 0) return {};
  const Delivery any = outgoing[random_.below(static_cast<std::uint32_t>(outgoing.size()))];
  if (random_.once_in(6)) return {Discarded{session.id, any.sequence}};
  if (any.phase == DeliveryPhase::queued || random_.once_in(3)) {
    if (outgoing.queued_count() == 0) return {};
    const bool qos0 = outgoing[outgoing.inflight_count()].qos == QoS::at_most_once;
    return {Sent{session.id, qos0 ? std::uint16_t{0} : outgoing.free_packet_id()}};
  }
  if (any.phase == DeliveryPhase::sent && any.qos == QoS::exactly_once)
    return {Released{session.id, any.packet_id}};
  return {Acknowledged{session.id, any.packet_id}};
}

std::vector<Mutation> RandomSteps::of_incoming(const Session& session) {
  const auto packet_id = static_cast<std::uint16_t>(1 + random_.below(3));
  const bool is_open = session.has_incoming(packet_id);
  if (now_ms_ % 4 != 0 && (!is_open || now_ms_ % 4 == 1))
    return {IncomingAccepted{session.id, packet_id, static_cast<std::uint32_t>(now_ms_)}};
  if (is_open) return {IncomingReleased{session.id, packet_id}};
  return {IncomingAccepted{session.id, packet_id}};
}

std::vector<Mutation> RandomSteps::of_will(const State& state) {
  const std::string client = client_id();
  if (!state.wills().contains(client)) return {will_of(client)};
  if (random_.once_in(2)) return {WillCleared{client}};
  return {WillScheduled{client, Instant{now_ms_}}};
}

Mutation RandomSteps::of_site(const State& state) {
  if (now_ms_ % 3 == 0) return BridgeSet{"west", "[west]\n", random_.below(100), 7, true};
  if (now_ms_ % 5 == 0) return SiteNamed{random_.below(100), 7, state.next_message_id()};
  if (now_ms_ % 7 == 0)
    return SparkplugNoted{"spBv1.0/g/NDEATH/n" + std::to_string(random_.below(5)),
                          static_cast<SparkplugNoted::Kind>(random_.below(5)),
                          Instant{now_ms_},
                          {"first", "second"}};
  if (now_ms_ % 4 == 0)
    return ConfigPut{config_version_key(1 + random_.below(5)), std::string(random_.below(3), 'x')};
  const std::uint64_t next = state.site_messages().size() + 1;
  return SiteMessageAccepted{next, random_.below(100), Instant{now_ms_}, 0};
}

// Stored once for all who get it; kept as its topic's, or its topic's is cleared, now and then.
std::vector<Mutation> RandomSteps::message(const State& state) {
  if (random_.once_in(10)) return {RetainedCleared{topic()}};
  MessageStored store =
      stored(number(state.next_message_id()), topic(), std::string(1 + random_.below(40), 'p'));
  if (random_.once_in(6)) {
    auto from_elsewhere = std::make_shared<Message>(*store.message);
    from_elsewhere->via = std::make_shared<const std::string>("5 1 far");
    store.message = std::move(from_elsewhere);
  }
  std::vector<Mutation> after;
  if (random_.once_in(5)) after.emplace_back(RetainedSet{store.message->id});
  state.for_each_session([&](const Session& session) {
    if (!random_.once_in(2)) return;
    Queued queue = queued(session.id, number(store.message->id), session.outgoing.next_sequence());
    queue.qos = static_cast<QoS>(random_.below(3));
    queue.share = random_.below(2);
    if (random_.once_in(4)) queue.subscription_ids = {1 + random_.below(300), 7};
    const bool at_once = queue.qos != QoS::at_most_once && session.outgoing.queued_count() == 0;
    if (at_once && random_.once_in(2)) queue.packet_id = session.outgoing.free_packet_id();
    if (!session.persistent) {
      queue.message = MessageId::none;
      queue.volatile_message = store.message;
    }
    after.emplace_back(std::move(queue));
  });
  bool logged = false;
  for (const Mutation& mutation : after) {
    const auto* queue = std::get_if<Queued>(&mutation);
    logged = logged || queue == nullptr || !queue->volatile_message;
  }
  if (logged) after.insert(after.begin(), std::move(store));
  return after;
}

}  // namespace tandemq::tests
