// TargetList collects the receivers of a message, with one entry per session however many of its
// subscriptions match [MQTT-3.3.4-2]. It is reused from message to message. Owned by BrokerContext;
// core thread.
#pragma once

#include "base/ids.hpp"
#include "mqtt/topic/subscription.hpp"
#include "storage/journal/mutation.hpp"

#include <cstdint>
#include <vector>

namespace tandemq {

struct Connection;
struct Session;

struct Target {
  SessionId session_id{};
  const Session* session = nullptr;  // Set by route(), as is `connection`.
  Connection* connection = nullptr;  // Null if the client is offline.
  std::uint8_t qos = 0;  // The highest QoS of its subscriptions, at most that of the message.
  bool retain_as_published = false;
  bool supersedes = false;  // See supersede_retained().
  bool full = false;        // The session's queue has no room.
  bool denied = false;      // The access rules grant none of its subscriptions.
  bool granted = false;     // The session is already known to be allowed to read the topic.
  std::uint64_t share = 0;  // The key of the shared group, or 0 for an ordinary subscription.
  SubscriptionIds subscription_ids;

  // Merges the QoS, Retain As Published and identifier of a matching subscription into this target.
  void join(const Subscription& subscription, std::uint8_t message_qos);
};

class TargetList {
 public:
  void clear();
  // Adds a target, or merges the subscription into the session's existing one.
  void add(const Subscription& subscription, std::uint8_t message_qos);
  // Adds and returns a separate target, because a shared subscription always gets its own delivery.
  Target& add_shared(const Subscription& subscription, std::uint8_t message_qos,
                     std::uint64_t share);

  [[nodiscard]] std::vector<Target>& list() { return list_; }

 private:
  Target& append(SessionId session);

  std::vector<Target> list_;
  // The index in list_ by session, valid if its round_of_ equals round_.
  std::vector<std::uint32_t> entry_of_;
  std::vector<std::uint32_t> round_of_;
  std::uint32_t round_ = 1;
};

}  // namespace tandemq
