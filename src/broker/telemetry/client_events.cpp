#include "broker/telemetry/client_events.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/wire.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/problem_notes.hpp"
#include "broker/telemetry/roster.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

using mqtt::ReasonCode;

// Rewrites the cause with which the broker closed a connection, for people who do not know MQTT.
std::string plain_reason(std::string_view cause) {
  constexpr std::pair<std::string_view, std::string_view> kBeginnings[] = {
      {"disconnected by the client: Success", "It disconnected normally"},
      {"disconnected by the client: ", "It disconnected: "},
      {"closed by the client", "It closed the connection without DISCONNECT"},
      {"Keep Alive timeout: ", "It went silent: "},
      {"Session taken over: ", "It was replaced: "},
      {"Administrative action: ", "It was disconnected: "}};
  for (const auto& [beginning, plain] : kBeginnings)
    if (cause.starts_with(beginning))
      return std::string(plain).append(cause.substr(beginning.size()));
  return cause.empty() ? "The connection ended" : "The connection ended: " + std::string(cause);
}

void record_visit(const Step& step, const Connection& connection, timeline::Kind kind,
                  std::string code, std::string_view text) {
  if (connection.origin->address == kAdminClientAddress ||
      connection.client_id.starts_with(kDrillClientPrefix))
    return;
  timeline::Entry entry{.at = step.now,
                        .kind = kind,
                        .subject = excerpt(connection.client_id),
                        .code = std::move(code),
                        .text = excerpt(text)};
  // A connection that did not survive a hang is dated to the start of the hang, because its client
  // may have connected to the other node since.
  const Roster* const roster = step.context.telemetry.notes.roster;
  if (kind == timeline::Kind::disconnected && roster != nullptr &&
      roster->served_until(step.now) > connection.origin->opened_at) {
    entry.at = roster->served_until(step.now);
    if (entry.at < step.now &&
        (entry.code == "connection_lost" || entry.code == "keep_alive_timeout"))
      entry.text = "The broker hung or was paused, and the connection did not survive";
  }
  Writer writer(entry.data);
  writer.varint_bytes(connection.origin->address);
  writer.varint_bytes(excerpt(connection.user_name));
  writer.varint_bytes(excerpt(join(connection.login_details().roles, ",")));
  writer.u8(connection.session_expiry_s == 0 ? 1 : 0);
  step.context.telemetry.notes.recorder.add(std::move(entry));
}

}  // namespace

std::string closing_code(std::optional<ReasonCode> reason) {
  if (!reason) return "connection_lost";
  if (reason == ReasonCode::success) return "normal";
  std::string code = to_lower(name(*reason));
  std::replace(code.begin(), code.end(), ' ', '_');
  return code;
}

std::optional<VisitDetails> visit_details(const timeline::Entry& entry) {
  Reader reader(entry.data);
  VisitDetails details;
  details.address = reader.varint_bytes();
  details.user_name = reader.varint_bytes();
  details.roles = reader.varint_bytes();
  details.ends_session = reader.u8() != 0;
  if (!reader.ok()) return std::nullopt;
  return details;
}

void report_connected(Step& step, const Connection& connection, bool is_resumed) {
  const Origin& origin = *connection.origin;
  ++step.context.telemetry.counters.connections_accepted;
  step.record_event(is_resumed ? HistoryKind::resumed : HistoryKind::opened, connection.session, {},
                    origin.address);
  if (!origin.admin) audit_connected(step, connection);
  note_device_certificate(step.context, connection, step.now);
  std::string text = "It connected from " + origin.address;
  if (!connection.user_name.empty()) text += " as " + quote(connection.user_name);
  record_visit(step, connection, timeline::Kind::connected, is_resumed ? "resumed" : "opened",
               text);
}

void report_refusal(Step& step, const Connection& connection, ReasonCode reason,
                    std::string_view cause) {
  note_refusal(step, connection, reason, cause);
  if (connection.phase == ConnectionPhase::ready) return;
  ++step.context.telemetry.counters.connections_refused;
  if (connection.phase != ConnectionPhase::opened)
    step.record_event(HistoryKind::refused, SessionId::none, reason, connection.client_id);
}

void report_closed(Step& step, const Connection& connection, std::optional<ReasonCode> reason,
                   std::string_view cause) {
  audit_end(step, connection, reason, cause);
  if (step.context.telemetry.trace.active())
    step.trace(connection, {}, fmt::format("closed: {}", cause));
  if (connection.phase == ConnectionPhase::ready) {
    if (reason != ReasonCode::session_taken_over)
      note_connection_end(step, connection, cause, reason == ReasonCode::success);
    step.record_event(HistoryKind::suspended, connection.session, {}, cause);
    record_visit(step, connection, timeline::Kind::disconnected, closing_code(reason),
                 plain_reason(cause));
  } else if (!connection.client_id.empty()) {
    record_visit(step, connection, timeline::Kind::refused, closing_code(reason),
                 fmt::format("{}{} (from {})", reason ? "" : "The login was not completed: ", cause,
                             connection.origin->address));
  }
}

void report_shutdown(Step& step, const Connection& connection, ReasonCode reason) {
  audit_end(step, connection, reason, "the server stops");
  if (connection.phase == ConnectionPhase::ready)
    record_visit(step, connection, timeline::Kind::disconnected, "broker_stopped",
                 "The broker stopped, or handed over to the other node");
}

void report_denied(const Step& step, std::string_view client_id, Action action,
                   std::string_view topic) {
  const std::string_view phrase = action == Action::publish     ? "publish to"
                                  : action == Action::subscribe ? "subscribe to"
                                                                : "receive";
  step.record_problem({ProblemKind::denied, client_id, {}, topic, phrase});
  if (action == Action::receive) return;  // The client asked for nothing, so this is only a drop.
  step.context.telemetry.notes.recorder.add(
      {.at = step.now,
       .kind = timeline::Kind::denied,
       .subject = excerpt(client_id),
       .topic = excerpt(topic),
       .code = action == Action::publish ? "publish" : "subscribe",
       .text = fmt::format("It has no right to {} this topic", phrase)});
}

}  // namespace tandemq
