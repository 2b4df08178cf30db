// Operate: what an operator may do to a running broker, by the same rules as everything else: a
// change goes through Step::apply, so it is in the log and on the standby before it is answered.
// What may be long is done in pages, so that the clients do not feel it.
#pragma once

#include "base/result.hpp"
#include "broker/messages/route.hpp"
#include "broker/step.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kOperatePage = 1'000;  // Things touched in one go: about 1 ms.

// Ends the client's connection with DISCONNECT 0x98; the session stays if it may outlive it, and
// the will is published. False if the client is not connected.
bool kick(Step& step, std::string_view client_id);

// The same for every client that has logged in as one of these users. Returns their number.
std::size_t kick_users(Step& step, const std::set<std::string, std::less<>>& users);

// Ends the session for good, and its connection first. False if there is none.
bool delete_session(Step& step, std::string_view client_id);

// Opens a session for a client that has not connected yet, so that its messages are queued from now
// on. An existing session gets these subscriptions in place of others, except for those to topics
// below its own name.
void prepare_session(Step& step, const std::string& client_id,
                     const std::vector<mqtt::SubscribeEntry>& subscriptions);

// Adds or takes away a subscription below the client's own name, which no message has: a note that
// is in the log. The session exists.
void set_mark(Step& step, std::string_view client_id, const std::string& mark, bool set);

// Discards what waits in the client's queue, oldest first, at most a page; what is in flight stays.
// Returns how many, each counted as purged, or nothing if the session does not exist.
std::optional<std::size_t> purge_queue(Step& step, std::string_view client_id);

// Deletes a page of the retained messages that the filter matches, and returns their number. The
// cursor says when it was the last page.
std::size_t delete_retained(Step& step, std::string_view filter, TopicCursor& cursor);

// Publishes a message of the operator. The error says why it was not published; then no client has
// received it.
Result<Routed> publish_message(Step& step, Message message);

}  // namespace tandemq
