// With a shared subscription (4.8.2), each message goes to one member of a group, and messages that
// a member has not acknowledged are handed over to another. That happens when the member leaves,
// and again a second after another member has arrived or was too full. The second rule needs only
// the State, so it also covers members that were lost together with the previous primary. Unsent
// messages also move to any member with a free window, see work_queue.hpp. With a sticky
// mqtt.share_strategy, a member keeps its messages until its session ends. Core thread.
#pragma once

#include "base/ids.hpp"
#include "mqtt/packet.hpp"
#include "mqtt/topic/subscription.hpp"
#include "storage/state/session.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;

// How well a member could receive a message, from best to worst.
enum class Availability : std::uint8_t {
  at_once,     // The message is sent at once.
  behind,      // The message is queued behind others for a connected client.
  away,        // The message is queued for an offline client.
  full,        // The member's queue has no room.
  not_queued,  // The message would be lost, such as QoS 0 for an offline client.
  too_large,   // The message exceeds the client's Maximum Packet Size.
  denied,      // The member is not authorized to read the topic.
};

struct SharedOffer {
  const Message* message;  // Null while the body is only on disk, so that the topic is unknown.
  std::size_t size;
  mqtt::QoS qos;
  // The search stops at the first member that is this good.
  Availability enough = Availability::at_once;
  bool reclaimed = false;  // Whether the message is safe where it is, see reclaim_shared().
};

struct SharedChoice {
  const Subscription* member = nullptr;  // Null if the group has no eligible member.
  Availability availability{};

  explicit operator bool() const { return member != nullptr; }
};

// Returns whether the access rules no longer grant this member's subscription.
bool is_member_denied(Step& step, std::uint64_t share, const Subscription& member);
// Returns whether the member may read the message's topic, and accepts a packet of its size.
bool can_receive(const Step& step, const Subscription& member, const Message& message);

// Returns the member with the best Availability, round robin among equals, or the one that a sticky
// strategy assigns. Skips `except` and members whose subscription is denied.
SharedChoice choose_member(Step& step, std::uint64_t share,
                           const std::vector<Subscription>& members, const SharedOffer& offer,
                           SessionId except = SessionId::none);

enum class Leaving : std::uint8_t {
  // The session is suspended. Only connected members take over, and QoS 2 messages that were sent
  // stay [MQTT-4.8.2-4].
  temporarily,
  // The session ends. Any member takes over, and QoS 2 messages that were sent are lost
  // [MQTT-4.8.2-5].
  permanently,
};

// The progress of handing a session's shared messages over to other members.
struct SharedHandOver {
  Leaving leaving{};
  std::uint64_t next = 0;  // The sequence number of the next delivery.
  std::uint64_t end = 0;   // The first sequence number that stays.
  std::size_t members_checked = 0;
  // The groups in which no member was found. Searching again for each message would take too long.
  std::set<std::uint64_t> without_recipient;
  bool reclaimed = false;  // Whether reclaim_shared() started it.
};

// Moves the unacknowledged shared messages of a suspended session to other members. Work beyond one
// page continues in later ticks, unless the client returns first.
void hand_over_shared(Step& step, const Session& session);
// Does the next page of the pending hand-overs. Called once per tick.
void continue_hand_overs(Step& step);
// Returns the initial state for handing over the shared messages that the session has now.
SharedHandOver hand_over_of(const Session& session, Leaving leaving);
// Moves the session's next messages from shared subscriptions to other members of their groups, as
// far as the budget `work` allows. Reduces `work`, advances `all`, and returns true when done.
bool hand_over_page(Step& step, const Session& session, SharedHandOver& all, std::size_t& work);

// Lets a connected member of "$share/GROUP/FILTER" take the unsent messages of the others, and sets
// a timer for reclaim_shared().
void join_group(Step& step, SessionId member, std::string_view filter);
// Calls join_group() for all groups of a client that has returned.
void join_groups(Step& step, SessionId member);
// Starts moving the messages of the group's offline members to its connected ones. These accept
// them only with a QoS above 0 and up to half of their queue limits; the rest follows later.
void reclaim_shared(Step& step, std::string_view filter);

// Gives a message that the session's client must not receive to another member of the group, and
// returns false if none can take it. The original delivery is not removed. Permissions are checked
// this late because the topic of a message on disk is unknown when it is handed over.
bool pass_on(Step& step, SessionId session, const Delivery& delivery);
// Sends an unsent delivery of `holder` to a member with a free window instead. Its body must be in
// memory.
void move_to_member(Step& step, const Subscription& member, SessionId holder,
                    const Delivery& delivery);

}  // namespace tandemq
