// The broker's rules report each event of a client with one of these functions. They pass it on to
// the counters, the History, the traces, the audit trail, the problems and the timeline. Drops are
// reported with Step::drop(). Core thread.
#pragma once

#include "broker/step.hpp"
#include "storage/timeline/entry.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace tandemq {

// The data of the timeline's `connected`, `disconnected` and `refused` entries.
struct VisitDetails {
  std::string address;
  std::string user_name;      // An excerpt, or empty for an anonymous client.
  std::string roles;          // An excerpt of the login's roles, separated by commas.
  bool ends_session = false;  // Whether the session ends with the connection.
};
// Returns the details of such an entry, or nothing if the entry has lost them. Any thread.
std::optional<VisitDetails> visit_details(const timeline::Entry& entry);

// Returns the timeline's code for the end of a connection, such as "keep_alive_timeout".
std::string closing_code(std::optional<mqtt::ReasonCode> reason);

// Reports that a client has opened or resumed its session.
void report_connected(Step& step, const Connection& connection, bool is_resumed);
// Reports that the broker refuses a CONNECT or ends a connection. report_closed() must follow.
void report_refusal(Step& step, const Connection& connection, mqtt::ReasonCode reason,
                    std::string_view cause);
// Reports the end of a connection, before its phase changes. `reason` is that of the client's
// DISCONNECT or the broker's refusal, if there was one.
void report_closed(Step& step, const Connection& connection, std::optional<mqtt::ReasonCode> reason,
                   std::string_view cause);
// Reports that a connection ends because this node stops serving clients.
void report_shutdown(Step& step, const Connection& connection, mqtt::ReasonCode reason);
// Reports that the access rules deny an action. `topic` is a filter for Action::subscribe.
void report_denied(const Step& step, std::string_view client_id, Action action,
                   std::string_view topic);

}  // namespace tandemq
