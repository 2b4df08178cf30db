// Shared subscriptions (4.8.2): each message goes to one member of a group, and what that one has
// not taken goes to another. That happens when the member leaves, and again a second after another
// member has arrived or was too full. The second rule needs only State, so it also covers members
// that were lost together with the previous primary.
#pragma once

#include "base/ids.hpp"
#include "mqtt/packet.hpp"
#include "session/session.hpp"
#include "topic/subscription.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

namespace tandemq {

class Step;

// What a member would do with a message; the first is the best.
enum class Availability : std::uint8_t {
  at_once,     // It is sent at once.
  behind,      // It waits behind others for a client that is connected.
  away,        // It waits for a client that is away.
  full,        // The member's queue has no room.
  not_queued,  // QoS 0 for a client that is away: it is lost.
  too_large,   // Larger than the client's Maximum Packet Size.
  denied,      // The member has no right to read the topic.
};

struct SharedOffer {
  const Message* message;  // Null while it is on disk only: then its topic is not known.
  std::size_t size;
  mqtt::QoS qos;
  Availability enough = Availability::at_once;  // A member that does this is chosen at once.
  bool reclaimed = false;  // The message is safe where it is, see reclaim_shared().
};

struct SharedChoice {
  const Subscription* member = nullptr;  // Null: the group has no member that can take it.
  Availability availability{};

  explicit operator bool() const { return member != nullptr; }
};

// The member that takes the message best; of several the next one in turn. Not `except`, nor those
// whose subscription is denied.
SharedChoice choose_member(Step& step, std::uint64_t share,
                           const std::vector<Subscription>& members, const SharedOffer& offer,
                           SessionId except = SessionId::none);

enum class Leaving : std::uint8_t {
  temporarily,  // The session waits: only connected members take over; QoS 2 that was sent stays
                // [MQTT-4.8.2-4].
  permanently,  // The session ends: any member takes over; QoS 2 that was sent is lost
                // [MQTT-4.8.2-5].
};

// How far the messages of shared groups of a session were given to other members.
struct SharedHandOver {
  Leaving leaving{};
  std::uint64_t next = 0;           // The next delivery, by sequence.
  std::uint64_t end = 0;            // Later deliveries stay.
  std::size_t members_checked = 0;  // Members, so far.
  std::set<std::uint64_t>
      without_recipient;   // Groups. Looking again for each message takes too long.
  bool reclaimed = false;  // Begun by reclaim_shared().
};

// Moves the unacknowledged messages of shared groups of a session that waits to other members. What
// is too much for this step follows page by page, unless the client is back before.
void hand_over_shared(Step& step, const Session& session);
void continue_hand_overs(Step& step);  // Once a tick.
// The same for any session that leaves, as far as `work` allows, which falls. True: that was all.
SharedHandOver hand_over_of(const Session& session, Leaving leaving);
bool hand_over_page(Step& step, const Session& session, SharedHandOver& all, std::size_t& work);

// Sets the timer of reclaim_shared() for "$share/GROUP/FILTER", which has a connected member now.
void schedule_reclaim(Step& step, std::string_view filter);
// The same for all groups of a session whose client has returned.
void schedule_reclaims(Step& step, SessionId session);
// Begins to move the messages of the group's absent members to its connected ones. These take them
// only with a QoS above 0, and up to half of their queue limits; the rest follows in later rounds.
void reclaim_shared(Step& step, std::string_view filter);

// Gives a message that the session's client must not get to another member of the group. False: no
// member can take it. The delivery itself stays. Rights are checked here because the topic of a
// message on disk is not known when it is handed over.
bool pass_on(Step& step, SessionId session, const Delivery& delivery);

}  // namespace tandemq
