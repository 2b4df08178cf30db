// Turns the subscriptions that match a message into its targets, in BrokerContext::routing. Only
// route() calls these functions. Core thread.
#pragma once

#include "broker/messages/route.hpp"

namespace tandemq {

// Chooses the sessions of the subscriptions in Routing::matches, and a member of each group.
void choose_targets(Step& step, const Publication& publication);
// Uses the sessions that matched, and were allowed to read the topic, when the route was granted.
void use_route_targets(Step& step, const FastRoute& route);
// Limits the target to those of its subscriptions that the access rules grant.
void narrow(Step& step, const Publication& publication, Target& target);
// Adds targets, so that a session gets a copy for each of its Subscription Identifiers.
void split_by_identifier(Step& step, const Message& message);

}  // namespace tandemq
