// audit_line: builds the ordered fields of a line of the audit trail, and formats them as text
// or for the journal. The field names are an interface (docs/reference/audit.md), and must not
// change. Pure; any thread.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "broker/telemetry/audit.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// A change of one setting or file of the configuration.
struct AuditedChange {
  Instant at;
  std::string author;
  std::uint64_t version = 0;  // 0 for a setting of this node.
  std::string change;         // "limits.max_inflight: '20' to '7'"
  std::string details{};      // The changed lines of a file, separated by "; ".
};
// Returns the changes in `lines`, which have the form of describe_version(), without secrets.
std::vector<AuditedChange> audited_changes(Instant at, std::string_view author,
                                           std::uint64_t version,
                                           const std::vector<std::string>& lines);

Json audit_fields(const AuditedChange& change, std::string_view node_id);
Json audit_fields(const AuditEvent& event, std::string_view node_id);
Json audit_fields(const AdminCall& call, std::string_view node_id);
// Returns the fields of a line that has only an event name, a time and a node, such as
// "audit_started".
Json audit_fields(std::string_view event, Instant at, std::string_view node_id);

// Formats the fields as one line of text, without a line feed.
std::string audit_text(const Json& fields);
// Formats the fields as a line of the normal log, without a line feed.
std::string audit_log_line(const Json& fields);
// Returns the entries for sd_journal_sendv(): "MESSAGE=...", "TANDEMQ_CLIENT=..." and so on.
std::vector<std::string> audit_journal(const Json& fields);

}  // namespace tandemq
