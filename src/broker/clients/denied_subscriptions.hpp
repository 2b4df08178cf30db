// DeniedSubscriptions caches the subscriptions that the current access rules would not grant,
// because they were made under other rules or with roles that the client no longer has. They stay
// in their session but deliver nothing until the rules grant them again, so a mistake in the ACL
// file deletes no subscription. A session is checked when it first matters: a reload starts with an
// empty cache and delays no client. Part of BrokerPolicy; core thread.
#pragma once

#include "access/acl.hpp"
#include "base/ids.hpp"

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace tandemq {

class State;
class Step;
struct Connection;
struct Session;
struct BrokerContext;

class DeniedSubscriptions {
 public:
  using Filters = std::vector<std::string>;  // Sorted.

  // Forgets the result for a session whose login has changed or ended. The next of() checks again.
  void forget(SessionId session);
  // Returns the denied filters of the session, or null if there are none, which is the usual case.
  // Reports newly found ones to the audit trail.
  const Filters* of(const Step& step, const Session& session);
  // Checks the session's subscriptions against the access rules now if it has 32 or more, and
  // caches the result. Otherwise a client could leave many such sessions unchecked, and then have
  // one message check them all.
  void check_large(const Step& step, SessionId id);

 private:
  std::vector<bool> known_;  // Whether each session has been checked.
  std::unordered_map<SessionId, Filters> filters_;
};

// Returns the identity that the access rules are applied to. `connection` is null while the client
// is away. The bridges of this broker are exempt from the rules, also while their link is down.
PrincipalView identity_of(const State& state, const Session& session, const Connection* connection);

// Returns whether the current access rules grant the action to the session. `connection` is null
// while the client is offline. In that case only a denial for its user or login counts, because its
// roles are unknown until its next login. Permissions are checked again at delivery.
bool is_granted(const BrokerContext& context, const Session& session, const Connection* connection,
                Action action, std::string_view topic);

}  // namespace tandemq
