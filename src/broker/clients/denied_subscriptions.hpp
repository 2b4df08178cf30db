// DeniedSubscriptions: the subscriptions that the rules in force would not grant. They were made
// under other rules, or with roles that the client has not now. They stay in their session but
// deliver nothing until the rules grant them again. So a mistake in the ACL file deletes no
// subscription. A session is looked at when it first matters: a reload begins with an empty object,
// and delays no client. Part of BrokerPolicy; core thread.
#pragma once

#include "access/acl.hpp"
#include "base/ids.hpp"

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

class Step;
struct Connection;
struct Session;
struct BrokerContext;

class DeniedSubscriptions {
 public:
  using Filters = std::vector<std::string>;  // Sorted.

  // The session has another login or none, or it has ended. The next of() checks it again.
  void forget(SessionId session);
  // Null: none, as for nearly all sessions. New ones are reported to the audit trail.
  const Filters* of(const Step& step, const Session& session);
  // Checks a session with many subscriptions now. Otherwise a client could leave many such sessions
  // unchecked, and then have one message check them all.
  void check_large(const Step& step, SessionId id);

 private:
  std::vector<bool> known_;  // By session.
  std::unordered_map<SessionId, Filters> filters_;
};

// Returns the identity by which the rules judge a session. `connection` is null while the client is
// away. The bridges of this broker are exempt from the rules, also while their link is down.
PrincipalView identity_of(const Session& session, const Connection* connection);

// Whether the rules in force grant the action to the session, by its current login. `connection` is
// null while the client is away. Then only what its user is denied is not granted, because its
// roles come with its next login. Rights are checked again at delivery.
bool is_granted(const BrokerContext& context, const Session& session, const Connection* connection,
                Action action, std::string_view topic);

}  // namespace tandemq
