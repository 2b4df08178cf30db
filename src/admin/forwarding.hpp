// forwarding: lets an operator run a command on either node. A standby sends the command with its
// caller to the primary, which checks it again, runs it with the handlers of its admin socket, and
// reports it for the audit trail. The pair only transports requests and pages; they are written and
// parsed here. docs/internals/replication-protocol.md describes them.
#pragma once

#include "admin/commands/admin_call.hpp"
#include "admin/commands/command_handlers.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "server/pair/command_forwarder.hpp"
#include "server/pair/forwarded_commands.hpp"

#include <string_view>
#include <vector>

namespace tandemq {

// Returns the functions with which the servers of a standby forward commands.
CommandForwarding forwarding_through(CommandForwarder& forwarder);

// Returns whether the command imports a bcrypt or mosquitto-go-auth hash. A primary that runs the
// preview would take such a hash for a plain password.
bool imports_newer_hash(std::string_view command, const Json& arguments);

// Runs a command on the primary, waits, and returns all its rows or its error. Any thread but the
// core's.
Result<std::vector<Json>> forward_for_all_rows(CommandForwarder& forwarder,
                                               std::string_view command, const Json& arguments,
                                               const AdminCall& caller = {});

// Returns the primary's handler for the requests of its standby. `report` may be null.
ForwardedCommands::Handler forwarded_command_handler(CommandHandlers handlers, CallReport report);

}  // namespace tandemq
