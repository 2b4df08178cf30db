// Accounts for the PUBRELs that are sent again after a reconnect [MQTT-4.4.0-1]. Some clients, such
// as Boost.MQTT5, never respond if they have already sent the PUBCOMP on the earlier connection.
//
// Only a PUBLISH on the current connection uses the send quota (4.9), so these PUBRELs take no
// place in the window. Their deliveries stay in the session and keep their packet ids, because a
// slow client would take a new message with such an id for a duplicate. No timer ends them. The
// oldest one is given up only if the client has skipped more than a window of them, and at least
// 1,000, and then proves that it has read on. Core thread.
#pragma once

#include "broker/step.hpp"

#include <cstddef>
#include <cstdint>

namespace tandemq {

// Returns whether one more PUBREL can be sent again without a place in the window.
bool has_room_for_pubrel(const Connection& connection);
// Sends the PUBREL of the next released delivery again, and counts the delivery as sent.
void resend_pubrel(Step& step, Connection& connection, std::uint16_t packet_id);
// Returns whether a PUBREL that was sent again still awaits its PUBCOMP.
inline bool has_resent_pubrels(const Connection& connection) {
  return connection.resent != connection.outstanding;
}
// Removes a completed delivery from the counts of a connection that has_resent_pubrels().
void uncount_delivery(Connection& connection, std::uint16_t packet_id);
// Gives up the oldest PUBREL if too many are open and the client has acknowledged the PUBLISH of
// the later delivery with this sequence.
void trim_resent_pubrels(Step& step, Connection& connection, std::uint64_t sequence);
// Reports overdue PUBCOMPs: once for a connection, or for as long as they take places in its
// window.
void note_ignored_pubrels(BrokerContext& context, Connection& connection, Instant now);

}  // namespace tandemq
