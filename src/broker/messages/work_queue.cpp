#include "broker/messages/work_queue.hpp"

#include "broker/messages/deliver.hpp"
#include "broker/messages/fetch.hpp"
#include "broker/messages/queue_room.hpp"
#include "broker/messages/share.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// The deliveries that one search passes and the holders that it sorts. The next one continues.
constexpr std::size_t kSearchStepsMax = 256;
// The size of WorkQueues::refused. Beyond it, a taker does not look behind a message it refuses.
constexpr std::size_t kRefusedCursorsMax = 100'000;

// Returns the range of WorkQueues::refused for the group's holders from `first` to `last`.
auto refusals(WorkQueues& queues, std::uint64_t share, SessionId first, SessionId last) {
  return std::pair(queues.refused.lower_bound({share, first, ConnectionId{}}),
                   queues.refused.upper_bound({share, last, ConnectionId{UINT64_MAX}}));
}

void add_holder(WorkQueues::Group& group, SessionId holder, std::uint64_t sequence) {
  const auto [place, is_new] = group.holders.try_emplace(holder, WorkQueues::Cursor{sequence, {}});
  if (is_new) group.by_age.emplace(place->second.age, holder);
  place->second.next = std::min(place->second.next, sequence);  // Sequences may begin again.
}

void remove_holder(WorkQueues& queues, std::uint64_t share, SessionId holder) {
  WorkQueues::Group& group = queues.groups.at(share);
  if (const auto removed = group.holders.extract(holder))
    group.by_age.erase({removed.mapped().age, holder});
  const auto cursors = refusals(queues, share, holder, holder);
  queues.refused.erase(cursors.first, cursors.second);
}

void remove_taker(WorkQueues& queues, std::uint64_t share, SessionId member) {
  const auto taker = queues.takers.find(member);
  if (taker == queues.takers.end()) return;
  taker->second.groups.erase(share);
  if (taker->second.groups.empty()) queues.takers.erase(taker);
}

void wake_taker(BrokerContext& context, SessionId member) {
  Connection* const connection = context.clients.connections.of(member);
  if (connection != nullptr && can_take_work(context, *connection))
    send_in_next_tick(context, *connection);
}

void add_taker(BrokerContext& context, std::uint64_t share, SessionId member) {
  context.routing.work.takers[member].groups.insert(share);
  wake_taker(context, member);
}

void wake_idle(BrokerContext& context, std::uint64_t share, WorkQueues::Group& group) {
  for (const SessionId member : group.idle) add_taker(context, share, member);
  group.idle.clear();
}

void track_queued(BrokerContext& context, const Queued& queued) {
  WorkQueues& queues = context.routing.work;
  const auto group = queues.groups.find(queued.share);
  if (group == queues.groups.end() || !group->second.is_indexed) return;
  add_holder(group->second, queued.session, queued.sequence);
  const auto cursors = refusals(queues, queued.share, queued.session, queued.session);
  for (auto cursor = cursors.first; cursor != cursors.second; ++cursor)
    cursor->second.next = std::min(cursor->second.next, queued.sequence);
  wake_idle(context, queued.share, group->second);
}

void track_leaving(BrokerContext& context, SessionId member, std::string_view filter) {
  WorkQueues& queues = context.routing.work;
  const SubscriptionIndex& subscriptions = context.state.subscriptions();
  const auto share = subscriptions.shared_key(filter);
  if (!share || !queues.groups.contains(*share)) return;
  remove_holder(queues, *share, member);
  remove_taker(queues, *share, member);
  queues.groups.at(*share).idle.erase(member);
  const std::vector<Subscription>& members = *subscriptions.shared_members(*share);
  if (members.size() == 1 && members.front().session == member) queues.groups.erase(*share);
}

// One search for the oldest unsent message of a group that a member may receive.
class WorkSearch {
 public:
  struct Found {
    const Session* holder = nullptr;
    Delivery delivery;
    WorkQueues::Age age;
  };

  WorkSearch(Step& step, const Connection& taker, const Subscription& member, std::uint64_t share)
      : step_(step), taker_(taker), member_(member), share_(share) {}

  // Returns nothing if there is no such message, or if the search is_cut_short().
  std::optional<Found> run() {
    WorkQueues::Group& group = queues_.groups.at(share_);
    std::optional<Found> oldest;
    // A holder is sorted by a message that may have left, so its next one is at most that old.
    for (auto place = group.by_age.begin(); place != group.by_age.end();) {
      const auto sorted_as = *place;
      if (oldest && oldest->age <= sorted_as.first) break;
      const auto found = visit(group, sorted_as.second);
      if (is_cut_short()) return std::nullopt;
      if (found && (!oldest || found->age < oldest->age)) oldest = found;
      place = group.by_age.upper_bound(sorted_as);
    }
    return oldest;
  }

  [[nodiscard]] bool is_cut_short() const { return steps_ >= kSearchStepsMax; }

 private:
  // Sorts the holder by its first unsent message, and returns the first that the taker may receive.
  std::optional<Found> visit(WorkQueues::Group& group, SessionId holder) {
    ++step_.members_checked;
    WorkQueues::Cursor& first = group.holders.at(holder);
    const WorkQueues::Age before = first.age;
    auto found = advance(holder, first);
    if (is_cut_short()) return std::nullopt;
    if (!found || found->age != before) {
      ++steps_;
      auto node = group.by_age.extract({before, holder});
      node.value().first = first.age;
      group.by_age.insert(std::move(node));
    }
    if (!found) {
      remove_holder(queues_, share_, holder);
      return std::nullopt;
    }
    auto own = queues_.refused.find({share_, holder, taker_.id});
    if (own == queues_.refused.end()) {
      if (!refuses(found->delivery)) return found;
      if (queues_.refused.size() >= kRefusedCursorsMax) return std::nullopt;
      own = queues_.refused.try_emplace({share_, holder, taker_.id}, first).first;
    }
    WorkQueues::Cursor& cursor = own->second;
    cursor.next = std::max(cursor.next, first.next);
    while ((found = advance(holder, cursor)) && refuses(found->delivery)) {
      ++cursor.next;
      count_step();
    }
    return found;
  }

  // Moves the cursor to the holder's next unsent message of the group, and returns that.
  std::optional<Found> advance(SessionId id, WorkQueues::Cursor& cursor) {
    const Session* const holder = step_.state.session(id);
    if (holder == nullptr) return std::nullopt;
    const Outgoing& queue = holder->outgoing;
    std::size_t i = std::max(queue.first_from(cursor.next), queue.inflight_count());
    for (; i < queue.size() && !is_cut_short(); ++i, count_step()) {
      const Delivery delivery = queue[i];
      cursor.next = delivery.sequence + (delivery.share == share_ ? 0 : 1);
      if (delivery.share != share_) continue;
      // Until its body has been read, a message counts as being as old as the one before it.
      const Instant published_at =
          delivery.on_disk() ? std::get<Instant>(cursor.age) : delivery.message()->published_at;
      cursor.age = {published_at, delivery.message_id(), delivery.sequence};
      return Found{holder, delivery, cursor.age};
    }
    return std::nullopt;
  }

  // Returns whether the taker must not receive the delivery. One on disk is judged once it is read.
  [[nodiscard]] bool refuses(const Delivery& delivery) const {
    // A member without acknowledgements would take the whole backlog, and lose it with its line.
    if (member_.options.qos == 0 && delivery.qos != mqtt::QoS::at_most_once) return true;
    return !delivery.on_disk() && !can_receive(step_, member_, *delivery.message());
  }

  void count_step() {
    ++steps_;
    ++step_.members_checked;
  }

  Step& step_;
  WorkQueues& queues_ = step_.context.routing.work;
  const Connection& taker_;
  const Subscription& member_;
  const std::uint64_t share_;
  std::size_t steps_ = 0;
};

}  // namespace

void track_work(BrokerContext& context, const Mutation& mutation) {
  if (const auto* queued = std::get_if<Queued>(&mutation)) {
    if (queued->share != 0 && queued->packet_id == 0) track_queued(context, *queued);
  } else if (const auto* unsubscribed = std::get_if<Unsubscribed>(&mutation)) {
    track_leaving(context, unsubscribed->session, unsubscribed->filter);
  } else if (const auto* ended = std::get_if<SessionEnded>(&mutation)) {
    for (const std::string& filter : context.state.session(ended->session)->filters)
      track_leaving(context, ended->session, filter);
  }
}

void seek_work(BrokerContext& context, SessionId member, std::string_view filter) {
  WorkQueues& queues = context.routing.work;
  const std::uint64_t share = *context.state.subscriptions().shared_key(filter);
  WorkQueues::Group& group = queues.groups[share];
  const auto index_queue = [&](SessionId id) {
    if (context.state.session(id)->outgoing.queued_count() > 0) add_holder(group, id, 0);
  };
  if (!std::exchange(group.is_indexed, true))
    for (const Subscription& other : *context.state.subscriptions().shared_members(share))
      index_queue(other.session);
  index_queue(member);  // It may have messages from an earlier membership.
  const auto cursors = refusals(queues, share, SessionId::none, SessionId{UINT32_MAX});
  for (auto cursor = cursors.first; cursor != cursors.second;) {
    const Connection* taker = context.clients.connections.find(std::get<2>(cursor->first));
    const bool is_valid = taker != nullptr && taker->session != member;
    cursor = is_valid ? std::next(cursor) : queues.refused.erase(cursor);
  }
  if (group.holders.empty()) {
    group.idle.insert(member);
  } else {
    add_taker(context, share, member);
  }
}

void seek_all_work(BrokerContext& context) {
  WorkQueues& queues = context.routing.work;
  queues.refused.clear();
  for (auto& [share, group] : queues.groups)
    if (!group.holders.empty()) wake_idle(context, share, group);
  for (const auto& [member, taker] : queues.takers) wake_taker(context, member);
}

bool can_take_work(const BrokerContext& context, const Connection& connection) {
  const auto& takers = context.routing.work.takers;
  return !takers.empty() && takers.contains(connection.session) && connection.page_sent &&
         !connection.fetching && !context.policy.has_sticky_shares() &&
         sends_at_once(*context.state.session(connection.session), &connection,
                       mqtt::QoS::at_least_once);
}

std::optional<std::size_t> take_work(Step& step, Connection& connection) {
  WorkQueues& queues = step.context.routing.work;
  WorkQueues::Taker& taker = queues.takers.at(connection.session);
  const auto next = taker.groups.lower_bound(taker.turn);
  const std::uint64_t share = next != taker.groups.end() ? *next : *taker.groups.begin();
  WorkQueues::Group& group = queues.groups.at(share);
  const SubscriptionIndex& subscriptions = step.state.subscriptions();
  const Subscription& member =
      *subscriptions.find(subscriptions.shared_filter(share), connection.session);
  WorkSearch search(step, connection, member, share);
  const auto found = is_member_denied(step, share, member) ? std::nullopt : search.run();
  if (search.is_cut_short()) return 0;
  if (!found) {
    remove_taker(queues, share, member.session);
    group.idle.insert(member.session);
    return 0;
  }
  const Delivery& delivery = found->delivery;
  step.context.backpressure.room_made = true;
  if (delivery.expired_at(step.now)) {  // [MQTT-3.3.2-5]
    discard(step, *found->holder, delivery, DropReason::expired);
    return 0;
  }
  if (would_fill_outbox(step.context, connection, delivery)) return std::nullopt;
  if (delivery.on_disk()) {
    fetch_shared(step, connection, found->holder->outgoing, delivery, group.holders.size());
    return 0;
  }
  // Not before a fetch: with a small cache, the groups would evict each other's bodies in turn.
  taker.turn = share + 1;
  const std::size_t size = delivery.size();
  const bool has_window = delivery.qos != mqtt::QoS::at_most_once;
  move_to_member(step, member, found->holder->id, delivery);
  if (!has_window) pace(step, connection, size);
  return size;
}

}  // namespace tandemq
