// Turns the subscriptions that match a message into its targets, in BrokerContext::routing. Only
// route() calls these functions. Core thread.
#pragma once

#include "broker/messages/route.hpp"

namespace tandemq {

// Adds the session of a matching subscription to the targets, unless No Local excludes it.
void choose_subscriber(Step& step, const Publication& publication,
                       const Subscription& subscription);
// Adds a member of each group in Routing::matches to the targets. `sender` may be null.
void choose_group_members(Step& step, Message& message, const Connection* sender);
// Uses the sessions that matched, and were allowed to read the topic, when the route was granted.
void use_route_targets(Step& step, const FastRoute& route);
// Limits the target to those of its subscriptions that the access rules grant.
void narrow(Step& step, const Publication& publication, Target& target);
// Adds targets, so that a session gets a copy for each of its Subscription Identifiers.
void split_by_identifier(Step& step, const Message& message);

}  // namespace tandemq
