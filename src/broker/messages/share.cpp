#include "broker/messages/share.hpp"

#include "base/checksum.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/fetch.hpp"
#include "broker/messages/subscribe.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kHeadBytes = 32;  // The overhead of a PUBLISH without its topic.
// The most members to check when one session leaves, or in one step for messages that their
// receivers must not get, which takes about 50 ms. Beyond this, a message goes to the first member
// that can take it, or stays.
constexpr std::size_t kMembersCheckedMax = 500'000;
// A page of a hand-over takes about a millisecond. The unit is the cost of dropping a message.
constexpr std::size_t kPageWork = 1'000;
constexpr std::size_t kMoveWork = 4;         // The cost of moving one message.
constexpr std::size_t kChecksPerWork = 8;    // The member checks that cost one unit.
constexpr std::size_t kMoveWorkMax = 1'000;  // A page is enough for one message.
constexpr std::size_t kSkippedInWork = 16;   // The skipped deliveries that cost one unit.
// Members that return within this time, as after a switchover, keep their own messages.
constexpr Milliseconds kReclaimDelay = 1s;
// Reclaimed messages that may wait in a session that is not persistent, which a crash loses.
constexpr std::size_t kReclaimedVolatileMax = 1'000;
constexpr std::size_t kStickySlots = 256;
constexpr std::size_t kPinScanMax = 20'000;  // The deliveries that pins_of() examines in one step.

mqtt::QoS qos_for(const Subscription& member, mqtt::QoS of_message) {  // [MQTT-4.8.2-3]
  return static_cast<mqtt::QoS>(
      std::min<std::uint8_t>(member.options.qos, static_cast<std::uint8_t>(of_message)));
}

// Half of the queue stays free, so that reclaimed messages never push out new ones.
bool has_spare_room(const BrokerContext& context, const Session& session, std::size_t size) {
  const QueueLimits limits = queue_limits(context, session);
  const Outgoing& queue = session.outgoing;
  if (!session.persistent && queue.queued_count() >= kReclaimedVolatileMax) return false;
  return queue.queued_count() < limits.messages / 2 &&
         queue.queued_bytes() + size <= limits.bytes / 2;
}

Availability availability_of(const Step& step, const Subscription& member,
                             const Connection* connection, const SharedOffer& offer) {
  const BrokerContext& context = step.context;
  const Session& session = *step.state.session(member.session);
  const mqtt::QoS qos = qos_for(member, offer.qos);
  // With QoS 0 no window paces a backlog, and the member's outbox would drop most of it.
  if (offer.reclaimed && qos == mqtt::QoS::at_most_once && qos != offer.qos)
    return Availability::not_queued;
  if (offer.message == nullptr) {
    if (connection != nullptr && offer.size + kHeadBytes > connection->packet_size_max)
      return Availability::too_large;
    if (!session.persistent)
      return Availability::not_queued;  // Only a queue in the log can refer to it.
  } else {
    if (context.has_rules() &&
        !is_granted(context, session, connection, Action::receive, offer.message->topic))
      return Availability::denied;
    if (connection != nullptr &&
        !fits(*connection, *offer.message, qos, subscription_ids_of(member)))
      return Availability::too_large;
  }
  if (sends_at_once(session, connection, qos)) return Availability::at_once;
  if (qos == mqtt::QoS::at_most_once && !context.policy.config.mqtt.queue_qos0)
    return Availability::not_queued;
  if (is_full(context, session, offer.size)) return Availability::full;
  if (offer.reclaimed && !has_spare_room(context, session, offer.size)) return Availability::full;
  return connection != nullptr ? Availability::behind : Availability::away;
}

std::size_t sticky_slot(const Step& step, const Message& message) {
  const bool by_topic = step.context.policy.config.mqtt.share_strategy == ShareStrategy::by_topic;
  return checksum(by_topic ? std::string_view(message.topic) : message.client_id()) % kStickySlots;
}

// Returns the group's pins. A new primary derives them from the newest messages in memory.
std::vector<WorkQueues::Pin>& pins_of(Step& step, std::uint64_t share,
                                      const std::vector<Subscription>& members) {
  std::vector<WorkQueues::Pin>& pins = step.context.routing.work.groups[share].pins;
  if (!pins.empty()) return pins;
  pins.resize(kStickySlots);
  for (const Subscription& member : members) {
    const Outgoing& held = step.state.session(member.session)->outgoing;
    std::size_t i = held.size() - std::min(held.size(), kPinScanMax / members.size());
    for (; i < held.size() && step.members_checked < kPinScanMax; ++i, ++step.members_checked)
      if (const Delivery delivery = held[i]; delivery.share == share && delivery.message())
        pins[sticky_slot(step, *delivery.message())] = {member.session, step.now};
  }
  return pins;
}

// Returns whether the session may still have to acknowledge a message of the pin's slot.
bool holds_pin(const Session& session, const WorkQueues::Pin& pin) {
  if (session.id != pin.member || session.outgoing.size() == 0) return false;
  const Delivery oldest = session.outgoing[0];
  return !oldest.message() || oldest.message()->published_at <= pin.at;
}

// Chooses by rendezvous hashing of the message's slot and the members' client ids, so every primary
// chooses alike. A slot stays with its previous member until that member has caught up.
SharedChoice choose_sticky(Step& step, std::uint64_t share,
                           const std::vector<Subscription>& members, const SharedOffer& offer,
                           SessionId except) {
  std::vector<WorkQueues::Pin>& pins = pins_of(step, share, members);
  const bool is_new = except == SessionId::none;
  // The slot of a message on disk is unknown, so a persistent queue goes to a single successor.
  const bool moves_all = !is_new && step.state.session(except)->persistent &&
                         step.context.clients.connections.of(except) == nullptr;
  const std::size_t slot = moves_all || !offer.message ? 0 : sticky_slot(step, *offer.message);
  const Availability enough = is_new ? Availability::full : Availability::away;
  SharedChoice best;
  std::pair<Availability, std::uint64_t> best_rank;  // The lowest rank wins.
  SessionId holder = SessionId::none;
  for (const Subscription& member : members) {
    if (member.session == except || is_member_denied(step, share, member)) continue;
    const Session& session = *step.state.session(member.session);
    if (!moves_all && holds_pin(session, pins[slot])) holder = session.id;
    std::pair rank(enough, holder == session.id ? 0 : checksum(session.client_id, slot));
    if (best && rank >= best_rank) continue;
    const Connection* connection = step.context.clients.connections.of(session.id);
    const Availability availability = availability_of(step, member, connection, offer);
    const bool is_ending = step.context.ongoing.leaving.ending.contains(session.id);
    rank.first = std::max(availability, is_ending ? Availability::not_queued : enough);
    if (best && rank >= best_rank) continue;
    best = {&member, availability};
    best_rank = rank;
  }
  if (!best) return best;
  const WorkQueues::Pin chosen{best.member->session, step.now};
  if (moves_all) {
    for (WorkQueues::Pin& pin : pins)
      if (pin.member == except) pin = chosen;
  } else if (holder == SessionId::none || holder == chosen.member) {
    pins[slot] = chosen;
  }
  return best;
}

struct Move {
  MessageRef message;  // Null while it is on disk only.
  MessageId id;
  std::uint64_t share;
  std::size_t size;
  std::uint64_t sequence;
  mqtt::QoS qos;
};

// Returns whether another member may get the delivery instead.
bool is_movable(const Delivery& delivery) {
  const bool begun_qos2 = delivery.qos == mqtt::QoS::exactly_once &&
                          delivery.phase != DeliveryPhase::queued;  // [MQTT-4.8.2-4, -5]
  return delivery.share != 0 && !begun_qos2;
}

Move move_of(const Delivery& delivery) {
  const MessageRef& message = delivery.message();
  // The next member may have been granted a higher QoS than this one.
  const mqtt::QoS qos = message ? message->qos : delivery.qos;
  return {message, delivery.message_id(), delivery.share, delivery.size(), delivery.sequence, qos};
}

// Returns the message after making sure that it is in the log. One that waited for a session that
// is not persistent may never have been there, or all other receivers may have acknowledged it.
MessageRef store(Step& step, const MessageRef& message) {
  if (step.state.holds(message->id)) return message;
  auto stored = std::make_shared<Message>(*message);
  stored->id = step.state.next_message_id();
  step.apply(MessageStored{stored});
  return stored;
}

// A body that is on disk stays there: the recipient's queue refers to it.
void queue_on_disk(Step& step, const Session& recipient, const Move& move, mqtt::QoS qos,
                   SubscriptionIds ids) {
  Queued queued;
  queued.session = recipient.id;
  queued.sequence = recipient.outgoing.next_sequence();
  queued.message = move.id;
  queued.qos = qos;
  queued.share = move.share;
  queued.subscription_ids = std::move(ids);
  step.apply(std::move(queued));
  // Not pump(), which could take messages from the queue that is being handed over.
  if (Connection* connection = step.context.clients.connections.of(recipient.id))
    fetch_ahead(step, *connection, connection->outstanding < send_window(*connection));
}

void give(Step& step, const SharedChoice& recipient, const Move& move) {
  const Session& session = *step.state.session(recipient.member->session);
  if (move.message && step.context.policy.expiry.is_too_old(*move.message, step.now))
    return step.drop(DropReason::expired, session.client_id, move.message);
  const mqtt::QoS qos = qos_for(*recipient.member, move.qos);
  const bool waits =
      qos != mqtt::QoS::at_most_once || recipient.availability != Availability::at_once;
  const bool logged = session.persistent && waits;
  SubscriptionIds ids = subscription_ids_of(*recipient.member);
  const MessageRef message = logged && move.message ? store(step, move.message) : move.message;
  if (message) {
    assign(step, session, message, {qos, false, move.share, std::move(ids)});
  } else {
    queue_on_disk(step, session, move, qos, std::move(ids));
  }
}

// Sets a timer that moves the messages of the group's offline members to its connected ones.
void schedule_reclaim(Step& step, std::string_view filter) {
  const auto* members = step.state.subscriptions().shared_members(filter);
  if (members == nullptr || members->size() < 2) return;
  step.watch(step.now + kReclaimDelay, {Due::Kind::share, 0, std::string(filter)});
}

// Continues join_groups() after the filter `after`.
void join_groups_after(Step& step, SessionId id, const std::string& after) {
  const Session* const session = step.state.session(id);
  if (session == nullptr) return;
  const auto& filters = session->filters;
  for (auto next = filters.upper_bound(after); next != filters.end() && is_shared(*next); ++next) {
    join_group(step, id, *next);
    if (!step.must_yield()) continue;
    step.context.ongoing.deferred.emplace_back(
        [id, last = *next](Step& later) { join_groups_after(later, id, last); });
    return;
  }
}

}  // namespace

bool is_member_denied(Step& step, std::uint64_t share, const Subscription& member) {
  const State& state = step.state;
  const DeniedSubscriptions::Filters* denied =
      step.context.policy.denied.of(step, *state.session(member.session));
  return denied != nullptr && std::binary_search(denied->begin(), denied->end(),
                                                 state.subscriptions().shared_filter(share));
}

bool can_receive(const Step& step, const Subscription& member, const Message& message) {
  const Connection* connection = step.context.clients.connections.of(member.session);
  return availability_of(step, member, connection, {&message, message.size(), message.qos}) <
         Availability::too_large;
}

SharedChoice choose_member(Step& step, std::uint64_t share,
                           const std::vector<Subscription>& members, const SharedOffer& offer,
                           SessionId except) {
  if (step.context.policy.has_sticky_shares())
    return choose_sticky(step, share, members, offer, except);
  std::uint32_t& cursor = step.context.routing.work.groups[share].turn;
  const std::size_t begin = cursor;
  SharedChoice best;
  bool connected_is_full = false;
  for (std::size_t tried = 0; tried < members.size(); ++tried) {
    const std::size_t place = (begin + tried) % members.size();
    const Subscription& member = members[place];
    const Connection* connection = step.context.clients.connections.of(member.session);
    const bool can_be_better =
        !best || connection != nullptr || best.availability > Availability::away;
    if (!can_be_better || member.session == except || is_member_denied(step, share, member))
      continue;
    const Availability availability = availability_of(step, member, connection, offer);
    if (connection != nullptr && availability == Availability::full) connected_is_full = true;
    if (best && availability >= best.availability) continue;
    best = {&member, availability};
    cursor = static_cast<std::uint32_t>((place + 1) % members.size());
    if (availability <= offer.enough) break;
  }
  // The message goes to an absent member, or stays with one, until a connected member has room.
  if (connected_is_full && best.availability > Availability::behind)
    schedule_reclaim(step, step.state.subscriptions().shared_filter(share));
  return best;
}

SharedHandOver hand_over_of(const Session& session, Leaving leaving) {
  return {leaving, 0, session.outgoing.next_sequence(), 0, {}, false};
}

bool hand_over_page(Step& step, const Session& session, SharedHandOver& all, std::size_t& work) {
  const bool returns = all.leaving == Leaving::temporarily;
  if (returns && step.context.policy.has_sticky_shares()) return true;
  const Availability worst = returns ? Availability::behind : Availability::away;
  const Outgoing& outgoing = session.outgoing;
  std::size_t skipped = 0;
  for (std::size_t i = outgoing.first_from(all.next); i < outgoing.size(); ++i) {
    const Delivery delivery = outgoing[i];
    all.next = delivery.sequence;
    if (all.next >= all.end) break;
    const auto* members =
        is_movable(delivery) ? step.state.subscriptions().shared_members(delivery.share) : nullptr;
    if (members == nullptr || all.without_recipient.contains(delivery.share)) {
      // A short queue of a session that ends is finished in one step.
      if ((!returns && outgoing.size() <= kPageWork) || ++skipped % kSkippedInWork != 0) continue;
      if (work == 0) return false;
      --work;
      continue;
    }
    const std::size_t cost = kMoveWork + members->size() / kChecksPerWork;
    if (work < std::min(cost, kMoveWorkMax)) return false;
    work -= std::min(cost, work);
    const Move move = move_of(delivery);
    const Availability enough =
        all.members_checked > kMembersCheckedMax ? worst : Availability::at_once;
    const SharedOffer offer{move.message.get(), move.size, move.qos, enough, all.reclaimed};
    const SharedChoice recipient = choose_member(step, move.share, *members, offer, session.id);
    all.members_checked += members->size();
    // A member may have taken its window from a queue that has filled up since.
    const bool goes_back = !returns && delivery.phase != DeliveryPhase::queued && recipient &&
                           recipient.availability == Availability::full;
    if (!goes_back && (!recipient || recipient.availability > worst)) {
      // A session that returns gets them then. If it has ended, another message may still fit.
      if (returns || !recipient || recipient.availability == Availability::not_queued ||
          all.members_checked > kMembersCheckedMax)
        all.without_recipient.insert(move.share);
      continue;
    }
    give(step, recipient, move);
    step.apply(Discarded{session.id, move.sequence});
    --i;  // The next delivery has moved to this index.
  }
  all.next = all.end;
  return true;
}

void hand_over_shared(Step& step, const Session& session) {
  SharedHandOver all = hand_over_of(session, Leaving::temporarily);
  std::size_t work = kPageWork;
  if (!hand_over_page(step, session, all, work))
    step.context.ongoing.leaving.waiting.insert_or_assign(session.id, std::move(all));
}

void continue_hand_overs(Step& step) {
  auto& waiting = step.context.ongoing.leaving.waiting;
  std::size_t work = kPageWork;
  while (!waiting.empty() && work > 0) {
    const auto first = waiting.begin();
    const Session& session = *step.state.session(first->first);
    // If the client has returned, it keeps the remaining messages.
    const bool is_back = step.context.clients.connections.of(session.id) != nullptr;
    if (!is_back && !hand_over_page(step, session, first->second, work)) return;
    waiting.erase(first);
    if (work > 0) --work;
  }
}

void join_group(Step& step, SessionId member, std::string_view filter) {
  seek_work(step.context, member, filter);
  schedule_reclaim(step, filter);
}

void join_groups(Step& step, SessionId member) {
  join_groups_after(step, member, "$share/");
  expand_stored_queues(step, member);
}

void reclaim_shared(Step& step, std::string_view filter) {
  const auto* members = step.state.subscriptions().shared_members(filter);
  const auto is_connected = [&step](const Subscription& member) {
    return step.context.clients.connections.of(member.session) != nullptr;
  };
  if (members == nullptr || std::ranges::none_of(*members, is_connected)) return;
  LeavingSessions& leaving = step.context.ongoing.leaving;
  for (const Subscription& member : *members) {
    const Session& session = *step.state.session(member.session);
    if (is_connected(member) || session.outgoing.size() == 0 || leaving.ending.contains(session.id))
      continue;
    SharedHandOver all = hand_over_of(session, Leaving::temporarily);
    all.reclaimed = true;
    leaving.waiting.insert_or_assign(session.id, std::move(all));
  }
}

bool pass_on(Step& step, SessionId id, const Delivery& delivery) {
  if (!is_movable(delivery)) return false;
  const auto* members = step.state.subscriptions().shared_members(delivery.share);
  if (members == nullptr || step.members_checked > kMembersCheckedMax) return false;
  step.members_checked += members->size();
  const Move move = move_of(delivery);
  const SharedChoice recipient =
      choose_member(step, move.share, *members, {move.message.get(), move.size, move.qos}, id);
  if (!recipient || recipient.availability > Availability::away) return false;
  give(step, recipient, move);
  return true;
}

void move_to_member(Step& step, const Subscription& member, SessionId holder,
                    const Delivery& delivery) {
  const Move move = move_of(delivery);
  give(step, {&member, Availability::at_once}, move);
  step.apply(Discarded{holder, move.sequence});
}

}  // namespace tandemq
