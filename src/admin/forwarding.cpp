#include "admin/forwarding.hpp"

#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "admin/commands/command.hpp"
#include "base/base64.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/renames.hpp"

#include <algorithm>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace tandemq {
namespace {

// Requests between the nodes keep the names of the preview, which either node may still run.
constexpr std::string_view kOldNamesInRequests[] = {"bridge remove", "token create", "token revoke",
                                                    "trace start"};

std::string_view current_command_name(std::string_view command) {
  const Rename* const row = find_rename(NameKind::command, command);
  return row == nullptr || find_command(command) != nullptr ? command : row->new_name;
}

void rename_argument(Json& arguments, const char* from, const char* to) {
  if (!arguments.contains(from)) return;
  Json value = arguments[from];
  arguments.erase(from);
  arguments[to] = std::move(value);
}

// ---------------------------------------------------------------- the standby

PartedText request_of(std::string_view command, Json arguments, const AdminCall& caller) {
  for (const std::string_view old : kOldNamesInRequests)
    if (current_command_name(old) == command) command = old;
  if (command == "queue list") rename_argument(arguments, "limit", "top");
  Json head{{"command", command}, {"user", caller.user}, {"console", caller.console}};
  if (caller.role) head["role"] = name(*caller.role);
  if (caller.peer) {
    head["uid"] = caller.peer->uid;
    head["pid"] = caller.peer->pid;
  }
  return split_into_parts(fmt::format("{}\n{}", json_text(head), json_text(arguments)));
}

// A primary of an earlier version asks for no confirmation, and so does not know "force".
// That version sends no cause, so only its wording identifies the error.
bool is_force_unknown(const Error& error, const Json& arguments) {
  return error.text.ends_with("has no argument 'force'.") && arguments.contains("force");
}

Json without_force(Json arguments) {
  arguments.erase("force");
  return arguments;
}

Result<Json> forward_for_record(CommandForwarder& forwarder, std::string_view command,
                                const Json& arguments, const AdminCall& caller) {
  Result<Json> page =
      CommandForwarder::Stream(forwarder).fetch(request_of(command, arguments, caller));
  if (!page && is_force_unknown(page.error(), arguments))
    return forward_for_record(forwarder, command, without_force(arguments), caller);
  if (!page) return page;
  return std::move((*page)["record"]);
}

// A primary that runs the preview needs three commands for the record of `clients show`.
Result<Json> forward_for_whole_record(CommandForwarder& forwarder, std::string_view command,
                                      const Json& arguments, const AdminCall& caller) {
  if (command != "clients show") return forward_for_record(forwarder, command, arguments, caller);
  Result<Json> record = forward_for_record(forwarder, "sessions show", arguments, caller);
  if (!record || record->contains("max_bytes")) return record;
  for (const char* const rest : {"queue show", "clients show"}) {
    TRY(fields, forward_for_record(forwarder, rest, arguments, caller));
    record->update(*fields);
    if (!record->value("connected", false)) break;
  }
  return record;
}

Result<RowSource> forward_for_rows(CommandForwarder& forwarder, std::string_view command,
                                   const Json& arguments, const AdminCall& caller) {
  const auto stream = std::make_shared<CommandForwarder::Stream>(forwarder);
  const Result<Json> begun = stream->fetch(request_of(command, arguments, caller));
  if (!begun && is_force_unknown(begun.error(), arguments))
    return forward_for_rows(forwarder, command, without_force(arguments), caller);
  if (!begun) return tl::unexpected(begun.error());
  return RowSource([stream](std::vector<Json>& rows) {
    Result<Json> page = stream->fetch();
    if (!page) {
      rows.push_back(Json{{"error", page.error().text}});
      return false;
    }
    for (Json& row : (*page)["rows"]) rows.push_back(std::move(row));
    return (*page)["more"] == true;
  });
}

// ---------------------------------------------------------------- the primary

void name_caller(const Json& head, AdminCall& call) {
  call.command = excerpt(current_command_name(text_of(head, "command")));
  call.user = excerpt(text_of(head, "user"));
  call.console = excerpt(text_of(head, "console"));
  // A standby of an earlier version sends no role, and has refused the changes of its viewers.
  if (head.contains("role") || !call.console.empty())
    call.role = parse_console_role(head.value("role", "operator")).value_or(ConsoleRole::viewer);
  if (head.contains("uid"))
    call.peer = SocketPeer{head.value("uid", std::uint32_t{0}), head.value("pid", 0)};
}

// The standby has checked the caller's rights, but its command table may differ, so check again.
Result<const Command*> find_forwarded(const AdminCall& call) {
  const Command* const command = find_command(call.command);
  if (command == nullptr || !is_for_primary(*command))
    return failure(
        "The primary does not accept '{}' from its standby. Do both nodes have the same version?",
        call.command);
  return check_role(*command, call).map([command] { return command; });
}

// Returns the first page, and fills in `call` for the audit trail.
Result<Json> execute_forwarded(const CommandHandlers& handlers, std::string_view request,
                               AdminCall& call, ForwardedCommands::PageSource& next) try {
  const std::size_t head_size = std::min(request.find('\n'), request.size());
  const Result<Json> head = parse_json(request.substr(0, head_size));
  Result<Json> arguments = parse_json(request.substr(head_size));
  if (!head || !head->is_object() || !arguments) return failure("The request is malformed.");
  name_caller(*head, call);
  const TRY(command, find_forwarded(call));
  if (call.command == "clients list" && arguments->contains("top"))
    arguments->emplace("sort", "queued");
  rename_argument(*arguments, "top", "limit");
  TRY(accepted, accept_call(**command, *arguments, call));
  if ((*command)->response == Command::Response::record) {
    TRY(record, handlers.run(**command, *arguments, call));
    return Json{{"record", std::move(*record)}};
  }
  TRY(source, handlers.open_rows(**command, *arguments, call));
  next = [next_rows = std::move(*source)] {
    std::vector<Json> rows;
    const bool more = next_rows(rows);
    return Json{{"rows", std::move(rows)}, {"more", more}};
  };
  return Json::object();
} catch (const std::exception&) {
  return failure(std::string(kFailedOnPrimary));
}

}  // namespace

CommandForwarding forwarding_through(CommandForwarder& forwarder) {
  return {[&forwarder] { return forwarder.is_active(); },
          std::bind_front(forward_for_whole_record, std::ref(forwarder)),
          std::bind_front(forward_for_rows, std::ref(forwarder))};
}

bool imports_newer_hash(std::string_view command, const Json& arguments) {
  if (command != "passwd import") return false;
  const std::string text =
      text_of(arguments, "text") + decode_base64(text_of(arguments, "text_base64")).value_or("");
  for (LinesView lines(text); lines.next();) {
    std::string_view hash = lines.line();
    take_until(hash, ':');
    if (find_password_hash(hash) == 0 && kind_of_hash(hash) >= PasswordKind::bcrypt) return true;
  }
  return false;
}

Result<std::vector<Json>> forward_for_all_rows(CommandForwarder& forwarder,
                                               std::string_view command, const Json& arguments,
                                               const AdminCall& caller) {
  const TRY(source, forward_for_rows(forwarder, command, arguments, caller));
  std::vector<Json> rows;
  for (bool more = true; more;) more = (*source)(rows);
  if (!rows.empty() && rows.back().contains("error")) return failure(text_of(rows.back(), "error"));
  return rows;
}

ForwardedCommands::Handler forwarded_command_handler(CommandHandlers handlers, CallReport report) {
  return
      [handlers = std::move(handlers), report = std::move(report)](
          std::string_view request, const std::string& node, ForwardedCommands::PageSource& next) {
        AdminCall call;
        call.forwarded_by = node;
        Result<Json> page = execute_forwarded(handlers, request, call, next);
        if (!page && call.error.empty()) call.error = excerpt(page.error().text);
        if (report) report(std::move(call));
        return page;
      };
}

}  // namespace tandemq
