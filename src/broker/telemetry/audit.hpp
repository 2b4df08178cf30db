// Audit: clients that connect, disconnect, are refused or lack a right, reported as it happens.
// Without an audit trail an event costs one comparison.
// Part of Telemetry; core thread.
#pragma once

#include "access/acl.hpp"
#include "base/time.hpp"
#include "mqtt/packet.hpp"
#include "mqtt/reason.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

class Step;
struct Connection;
struct Session;
struct WillSet;

// Has excerpts of the client id, the user name and the topic.
struct AuditEvent {
  enum class Kind : std::uint8_t {
    connected,         // CONNACK with success.
    disconnected,      // The connection of a client has ended.
    login_refused,     // CONNECT was answered with an error.
    login_throttled,   // Logins from an address have to wait, see LoginThrottle.
    publish_denied,    // The ACL denied it; a will too.
    subscribe_denied,  // The same; topic is the filter.
    receive_denied,    // The same, at most one a client and minute.
    roles_unknown,     // A login brought roles that the ACL does not have; they give nothing.
    login_repeated,    // The same wrong login was repeated 10, 100, 1,000, ... times.
    publish_refused,   // MQTT 3: it was acknowledged and dropped. At most one a client and minute.
  };
  static constexpr Seconds kQuietTime = 60s;  // Of receive_denied and publish_refused.

  Kind kind{};
  Instant at;
  std::string client_id{};
  std::string user_name{};
  std::string address{};
  std::string listener{};
  std::string topic{};
  std::string cause{};                       // A clause.
  std::optional<mqtt::Version> version{};    // Of connected and login_refused.
  std::optional<mqtt::ReasonCode> reason{};  // None if the protocol had none.
  std::uint32_t rule = 0;                    // The line of the ACL file that decided; 0: none did.
  std::uint64_t count = 0;           // Of events since the last report, where only some are.
  std::vector<std::string> roles{};  // Of connected: those that came with the login.
};

std::string_view name(AuditEvent::Kind kind);  // "login_refused"
bool is_warning(AuditEvent::Kind kind);        // Worth a line in the log of the node too.

class Audit {
 public:
  using Listener = std::function<void(AuditEvent&&)>;

  // `everything` false: only what is_warning().
  void listen(Listener listener, bool everything);
  [[nodiscard]] bool active() const { return everything_; }
  void report(AuditEvent&& event) const;

  // Whether to report this one, or only to count it: once a client and minute. If so, `count` is
  // the number of those since the last report, with this one.
  [[nodiscard]] bool is_due(AuditEvent::Kind kind, const std::string& client_id, Instant now,
                            std::uint64_t& count);

 private:
  struct Quiet {
    Instant until;
    std::uint64_t count = 0;
  };
  static constexpr std::size_t kQuietMax = 10'000;  // Clients. Beyond this, all counts restart.

  Listener listener_;
  bool everything_ = false;
  std::map<std::pair<AuditEvent::Kind, std::string>, Quiet> quiet_;
};

// ---- The events, made from a connection or a session. Without an audit trail they do nothing.

// An event of this connection, now.
AuditEvent audit_event(const Step& step, const Connection& connection, AuditEvent::Kind kind);

void audit_connected(const Step& step, const Connection& connection);
void audit_unknown_roles(const Step& step, const Connection& connection);
// A connection ends: a connected client is disconnected, a connecting one refused.
void audit_end(const Step& step, const Connection& connection,
               std::optional<mqtt::ReasonCode> reason, std::string_view cause);

// Whether the client has this right. Reports it if not. Not for `receive`.
bool authorize(const Step& step, const Connection& connection, Action action,
               std::string_view topic);
// A PUBLISH or a will was refused. A client of MQTT 3 does not learn this, because the protocol has
// no answer for it.
void audit_refused(Step& step, const Connection& connection, std::string_view topic,
                   mqtt::ReasonCode reason, std::string_view cause, bool is_will = false);
// A message was not delivered to a session, whose client may be away.
void audit_receive_denied(const Step& step, const Session& session, std::string_view topic);
// The rules do not grant a subscription any more.
void audit_subscription_denied(const Step& step, const Session& session, std::string_view filter);
void audit_will_denied(const Step& step, const WillSet& will);

}  // namespace tandemq
