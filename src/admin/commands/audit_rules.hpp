// audit_rules: decides from the command table which calls are always audited, and which parts of a
// call the audit trail may keep. Both rules list their exceptions, so a new command is audited and
// a new argument is hidden until somebody decides otherwise. Pure; any thread.
#pragma once

#include "admin/commands/admin_call.hpp"

#include <string>
#include <string_view>

namespace tandemq {

// These replace texts that may quote a secret of the caller or of a file.
inline constexpr const char* kUnknownForAudit = "(unknown)";
inline constexpr const char* kInvalidForAudit = "The arguments are invalid.";
inline constexpr const char* kRefusedForAudit = "The error is hidden, as it may quote a secret.";

// Returns true if the command changes no data or settings, and shows no payload or secret.
bool is_routine(const Command& command);
// Returns true if the call is audited even without an audit.destination.
bool is_always_audited(const AdminCall& call);

// Returns a copy of arguments that have passed check_arguments(). It keeps numbers, flags, choices
// and names. Bulk data are replaced by their size, as in "payload_size", and other texts by
// "(hidden)".
Json arguments_for_audit(const Command& command, const Json& arguments);
// Returns the error of the command's handler, or kRefusedForAudit if the handler has seen a hidden
// argument or may have read the configuration.
std::string error_for_audit(const Command& command, const Json& arguments, std::string_view error);
// Returns a line about an accepted change without the fingerprints of files, and with only the
// scheme, host and port of each URL.
std::string change_for_audit(std::string_view line);

}  // namespace tandemq
