// FastRoutes holds the routes that the broker has granted to busy publishers
// (broker/messages/fast_route.hpp), and the rules that grant and revoke them. Only plain messages
// take a route: not retained, small, without properties, and all of one QoS. Any other message
// revokes the routes of its publisher, so that later messages cannot overtake it. Owned by
// BrokerContext; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/messages/fast_route.hpp"
#include "mqtt/topic/topic_tree.hpp"
#include "storage/journal/mutation.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>

namespace tandemq {

class Step;
struct BrokerContext;
struct Connection;
struct Forwarded;

struct FastRoutes {
  // A publisher is busy after this many plain messages in a row within one second. Slower clients
  // cost little, and keep a row for each message in `explain`.
  static constexpr std::uint8_t kBusyMessages = 128;
  // All routes are revoked after this time, which also removes the unused ones.
  static constexpr Milliseconds kLease = 10s;
  // These limits keep the memory of all routes below 10 MB.
  static constexpr std::size_t kTopicBytesMax = 256;
  static constexpr std::size_t kRoutesPerPublisherMax = 1'024;
  static constexpr std::size_t kRoutesMax = 4'096;
  static constexpr std::size_t kReceiversMax = 32'768;  // The total for all routes.

  struct Publisher {
    std::shared_ptr<RouteLease> lease;  // Null if the publisher has no routes now.
    std::unordered_set<std::string> topics;
  };
  std::unordered_map<ConnectionId, Publisher> publishers;

  // The topics and sessions that any route has used since all were last revoked. Both only grow.
  TopicTree topics;
  std::unordered_set<SessionId> sessions;
  std::size_t route_count = 0;
  std::size_t receiver_count = 0;
};

// Counts a received PUBLISH, and returns true if its publisher sends plain messages fast enough to
// get a FastRoute. Revokes its routes if the message is not plain or has another QoS.
bool is_busy_publisher(Step& step, Connection& connection, const mqtt::Publish& packet);
// Gives the publisher a FastRoute for this topic to the receivers that route() has just found, if
// later messages would have the same ones. Otherwise revokes the publisher's routes. `is_complete`
// means that no receiver was excluded and that a QoS 0 message is only forwarded.
void grant_route(Step& step, Connection& publisher, const Message& message, bool is_complete);

void revoke_routes(BrokerContext& context, Connection& publisher);
void revoke_all_routes(BrokerContext& context);
// Revokes all routes if the mutation may change the receivers of one.
void revoke_stale_routes(BrokerContext& context, const Mutation& mutation);

// Adds the messages that a hub has forwarded to the counters and the history.
void count_forwarded(Step& step, Connection& publisher, const Forwarded& event);

}  // namespace tandemq
