// Audit reports clients that connect, disconnect, are refused or are denied access, as it happens.
// Without an audit trail an event costs one comparison. Part of Telemetry; core thread.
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

// One event of the audit trail. The client id, the user name and the topic are excerpts.
struct AuditEvent {
  enum class Kind : std::uint8_t {
    connected,         // A CONNECT was accepted.
    disconnected,      // The connection of a client has ended.
    login_refused,     // A CONNECT was refused.
    login_throttled,   // Logins from an address have to wait, see LoginThrottle.
    publish_denied,    // The ACL denied a PUBLISH or a will.
    subscribe_denied,  // The ACL denied a subscription; `topic` is the filter.
    receive_denied,    // The ACL denied a delivery. Reported once per client and minute.
    roles_unknown,     // A login has roles that the ACL does not define; they grant nothing.
    login_repeated,    // The same wrong login was repeated 10, 100, 1,000, ... times.
    // An MQTT 3 message was acknowledged and dropped. Reported once per client and minute.
    publish_refused,
  };
  // The interval between reports of receive_denied or publish_refused.
  static constexpr Seconds kQuietTime = 60s;

  Kind kind{};
  Instant at;
  std::string client_id{};
  std::string user_name{};
  std::string address{};
  std::string listener{};
  std::string topic{};
  std::string cause{};                       // A clause for the operator.
  std::optional<mqtt::Version> version{};    // Set for connected and login_refused.
  std::optional<mqtt::ReasonCode> reason{};  // The reason code, if the protocol had one.
  std::uint32_t rule = 0;                    // The line of the ACL file that decided, or 0.
  std::uint64_t count = 0;           // The events since the last report, if only some are reported.
  std::vector<std::string> roles{};  // The roles of the login, for connected and roles_unknown.
};

// Returns the name in the audit trail, such as "login_refused".
std::string_view name(AuditEvent::Kind kind);
// Returns whether the event also gets a line in the node's log.
bool is_warning(AuditEvent::Kind kind);

class Audit {
 public:
  using Listener = std::function<void(AuditEvent&&)>;

  // Sets the listener. Unless `everything` is set, it only gets events for which is_warning()
  // holds.
  void listen(Listener listener, bool everything);
  [[nodiscard]] bool active() const { return everything_; }
  void report(AuditEvent&& event) const;

  // Counts an event and returns whether to report it, which is once per client and minute. If so,
  // sets `count` to the number of events since the last report, including this one.
  [[nodiscard]] bool is_due(AuditEvent::Kind kind, const std::string& client_id, Instant now,
                            std::uint64_t& count);

 private:
  struct Quiet {
    Instant until;
    std::uint64_t count = 0;
  };
  // The most clients tracked; beyond it all counts restart.
  static constexpr std::size_t kQuietMax = 10'000;

  Listener listener_;
  bool everything_ = false;
  std::map<std::pair<AuditEvent::Kind, std::string>, Quiet> quiet_;
};

// ---- Events for a connection or a session. Without an audit trail only warnings are reported.

// Returns an event with the current time and the details of this connection.
AuditEvent audit_event(const Step& step, const Connection& connection, AuditEvent::Kind kind);

void audit_connected(const Step& step, const Connection& connection);
void audit_unknown_roles(const Step& step, const Connection& connection);
// Reports the end of a connection: as disconnected after CONNACK, and as refused during the login.
void audit_end(const Step& step, const Connection& connection,
               std::optional<mqtt::ReasonCode> reason, std::string_view cause);

// Returns whether the client may publish or subscribe to the topic, and reports a denial. Not for
// Action::receive.
bool authorize(const Step& step, const Connection& connection, Action action,
               std::string_view topic, PacketVariants variant);
// Reports a PUBLISH or a will of an MQTT 3 client that was silently dropped, because the protocol
// has no negative acknowledgement. Reports each client at most once a minute.
void audit_refused(Step& step, const Connection& connection, std::string_view topic,
                   mqtt::ReasonCode reason, std::string_view cause, bool is_will = false);
// Reports that the ACL denied a delivery to a session, whose client may be offline.
void audit_receive_denied(const Step& step, const Session& session, std::string_view topic);
// Reports an existing subscription that the access rules no longer grant.
void audit_subscription_denied(const Step& step, const Session& session, std::string_view filter);
void audit_will_denied(const Step& step, const WillSet& will);

}  // namespace tandemq
