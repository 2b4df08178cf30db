#include "admin/http/command_dispatcher.hpp"

#include "admin/commands/harm.hpp"
#include "admin/http/merged_rows.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "outbound/json_reply.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

using StreamProgress = OutgoingResponse::Progress;

constexpr std::string_view kCommandPath = "/v1/";
constexpr const char* kJsonType = "application/json";
constexpr const char* kLinesType = "application/x-ndjson";
constexpr std::string_view kCutOffRow =
    "{\"error\":\"The list is incomplete, because the session has ended.\"}\n";
constexpr Seconds kSessionCheckInterval = 3s;
constexpr std::size_t kMergedStreamsMax = 4;

// Returns the command that an entry of POST /v1/streams names, or null.
const Command* stream_entry_command(const Json& entry) {
  return find_command(string_member(entry, "command"));
}

// Returns the command of such an entry, or null unless the command is live and only reads.
const Command* merged_command(const Json& entry) {
  const Command* const command = stream_entry_command(entry);
  if (command == nullptr || !is_for_broker(*command) || command->asks_password) return nullptr;
  const bool reads = command->effect == Command::Effect::reads ||
                     command->effect == Command::Effect::reads_sensitive;
  return reads && command->response == Command::Response::live ? command : nullptr;
}

struct RefusedBody {
  int status;
  std::string message;
};

tl::expected<Json, RefusedBody> read_json_body(HttpConnection& connection,
                                               const CallerRights& rights) {
  const auto refused = [](int status, std::string message) {
    return tl::unexpected(RefusedBody{status, std::move(message)});
  };
  const IncomingRequest& request = connection.request();
  if (request.content_length > rights.body_max)
    return refused(413, fmt::format("The body is longer than {} bytes.", rights.body_max));
  if (!connection.read_body()) return refused(400, "The body is shorter than its Content-Length.");
  // The session may have ended while a long body arrived.
  if (request.content_length > kSmallBodyMax && rights.is_still_valid && !rights.is_still_valid())
    return refused(401, "This session has ended.");
  Result<Json> body = request.body.empty() ? Json::object() : parse_json(request.body);
  if (!body) return refused(400, body.error().text);
  return std::move(*body);
}

// Removes the caller's own password from the arguments. Returns it, or "" if it is not a text.
std::string take_password(Json& arguments) {
  const auto found = arguments.find("password");
  if (found == arguments.end()) return {};
  std::string password = found->is_string() ? found->get<std::string>() : std::string();
  arguments.erase(found);
  return password;
}

std::string command_name_at(const std::string& path) {
  std::string name = path.substr(std::min(kCommandPath.size(), path.size()));
  std::replace(name.begin(), name.end(), '/', ' ');
  return name;
}

}  // namespace

const Command* command_at(const std::string& path) {
  return find_command(command_name_at(path));
}

void respond_json(OutgoingResponse& response, int status, const Json& body) {
  response.set_content(status, json_text(body) + "\n", kJsonType);
}

CommandDispatcher::CommandDispatcher(CommandHandlers handlers, CallReport report_call,
                                     const Settings& settings)
    : handlers_(std::move(handlers)), report_call_(std::move(report_call)), settings_(settings) {
  for (const Command& command : commands()) {
    const bool rows = command.response != Command::Response::record;
    if (!is_for_broker(command)) continue;
    ENSURE(rows ? handlers_.rows.contains(command.name) : handlers_.records.contains(command.name),
           "every command of the table has its handler");
  }
}

void CommandDispatcher::respond(HttpConnection& connection, OutgoingResponse& response,
                                AdminCall call, const CallerRights& rights) {
  try {
    call.error = execute(connection, call, response, rights);
  } catch (const std::exception& exception) {
    // The handler may have changed something already, so the call must be reported.
    log_request_exception(connection.request().path, exception);
    response = {};
    call.error = refuse(response, 500, kRequestFailed);
  }
  report(std::move(call));
}

void CommandDispatcher::respond_merged(HttpConnection& connection, OutgoingResponse& response,
                                       const AdminCall& caller, const CallerRights& rights) {
  const auto body = read_json_body(connection, rights);
  if (!body) return settings_.refuse(response, body.error().status, body.error().message);
  const auto report_refused = [&](const std::string& error) {
    for (std::size_t i = 0; body->is_array() && i < std::min(body->size(), kMergedStreamsMax); ++i)
      if (const Command* const command = stream_entry_command(body->at(i))) {
        AdminCall refused = caller;
        refused.command = command->name;
        refused.error = error;
        report(std::move(refused));
      }
  };
  if (!body->is_array() || body->empty() || body->size() > kMergedStreamsMax ||
      !std::all_of(body->begin(), body->end(), merged_command))
    return report_refused(refuse(
        response, 400,
        fmt::format("Send a list of 1 to {} live commands that only read.", kMergedStreamsMax)));
  const RowsHandler handler = [&](const Json& entries) -> Result<RowSource> {
    std::vector<OpenRows> streams;
    for (const Json& entry : entries)
      streams.emplace_back([this, entry, caller] { return open_live(entry, caller); });
    return merge_rows(std::move(streams));
  };
  const std::string refusal =
      start_rows(handler, *body, Command::Response::live, rights.is_still_valid, response);
  if (!refusal.empty()) report_refused(refusal);
}

Result<RowSource> CommandDispatcher::open_live(const Json& entry, AdminCall call) const {
  const Command& command = *merged_command(entry);
  Json arguments = entry.value("arguments", Json::object());
  call.command = command.name;
  const auto open_rows = [&]() -> Result<RowSource> {
    try {
      return handlers_.open_rows(command, arguments, call);
    } catch (const std::exception& exception) {
      log_request_exception("/v1/streams", exception);
      return failure(std::string(kRequestFailed));
    }
  };
  Result<RowSource> source = accept_call(command, arguments, call).and_then(open_rows);
  if (!source && call.error.empty()) call.error = source.error().text;
  report(std::move(call));
  return source;
}

// With the Content-Length, a client can tell that a download has broken off.
bool CommandDispatcher::start_download(std::string_view ticket, const std::string& address,
                                       OutgoingResponse& response) const {
  const auto file = handlers_.download ? handlers_.download(ticket) : std::nullopt;
  if (!file) return false;
  AdminCall call;
  call.console = address;
  call.command = "download";
  call.arguments = {{"file", file->name}, {"bytes", file->bytes}};
  report(std::move(call));
  response.set_header("Content-Disposition",
                      fmt::format("attachment; filename=\"{}\"", file->name));
  response.type = "application/x-tar";
  response.stream_size = file->bytes;
  response.stream = [this, send_file = file->send](const OutgoingResponse::Send& send) {
    const auto send_part = [&](std::string_view bytes) {
      return !settings_.stopping && send(bytes);
    };
    return send_file(send_part) ? StreamProgress::done : StreamProgress::failed;
  };
  return true;
}

void CommandDispatcher::report(AdminCall call) const {
  if (report_call_) report_call_(std::move(call));
}

std::string CommandDispatcher::refuse(OutgoingResponse& response, int status,
                                      const std::string& message) const {
  settings_.refuse(response, status, message);
  return message;
}

std::string CommandDispatcher::fail_command(OutgoingResponse& response, const Error& error) const {
  if (error.cause == Error::Cause::needs_force) response.set_header(kNeedsForceHeader, "true");
  return refuse(response, 409, error.text);
}

std::string CommandDispatcher::execute(HttpConnection& connection, AdminCall& call,
                                       OutgoingResponse& response, const CallerRights& rights) {
  const IncomingRequest& request = connection.request();
  const Command* command = command_at(request.path);
  if (command == nullptr || !is_for_broker(*command)) {
    call.command = kUnknownForAudit;
    const std::string old = old_command_error(command_name_at(request.path));
    settings_.refuse(response, 404,
                     !old.empty() ? old : fmt::format("Unknown command '{}'.", request.path));
    return "There is no such command.";
  }
  call.command = command->name;
  if (const Result<void> allowed = check_role(*command, call); !allowed)
    return refuse(response, 403, allowed.error().text);
  auto arguments = read_json_body(connection, rights);
  if (!arguments) return refuse(response, arguments.error().status, arguments.error().message);
  const std::string password = command->asks_password ? take_password(*arguments) : "";
  if (const Result<void> accepted = accept_call(*command, *arguments, call); !accepted) {
    if (accepted.error().cause != Error::Cause::usage)
      return refuse(response, 403, accepted.error().text);
    settings_.refuse(response, 400, accepted.error().text);
    return call.error;
  }
  if (command->asks_password && rights.confirm)
    if (const Result<void> confirmed = rights.confirm(password); !confirmed)
      return refuse(response, 403, confirmed.error().text);
  if (command->response != Command::Response::record) {
    const RowsHandler handler = [&](const Json& all) {
      return handlers_.open_rows(*command, all, call);
    };
    const std::string error =
        start_rows(handler, *arguments, command->response, rights.is_still_valid, response);
    return error.empty() ? error : error_for_audit(*command, *arguments, error);
  }
  const Result<Json> record = handlers_.run(*command, *arguments, call);
  if (!record) return error_for_audit(*command, *arguments, fail_command(response, record.error()));
  respond_json(response, 200, *record);
  return {};
}

std::string CommandDispatcher::start_rows(const RowsHandler& handler, const Json& arguments,
                                          Command::Response kind,
                                          std::function<bool()> is_still_valid,
                                          OutgoingResponse& response) {
  // Counts as one running stream during its lifetime.
  const std::shared_ptr<void> place(nullptr, [this](void*) { --streams_; });
  if (++streams_ > settings_.streams_max)
    return refuse(response, 503,
                  fmt::format("{} lists and streams are open already.", settings_.streams_max));
  Result<RowSource> source = handler(arguments);
  if (!source) return fail_command(response, source.error());
  response.type = kLinesType;
  response.stream =
      [place, kind, next = std::move(*source), is_still_valid = std::move(is_still_valid),
       checked_at = std::chrono::steady_clock::now()](const OutgoingResponse::Send& send) mutable {
        if (const auto now = std::chrono::steady_clock::now();
            is_still_valid && now - checked_at >= kSessionCheckInterval) {
          if (!is_still_valid()) {
            if (kind == Command::Response::rows) send(kCutOffRow);
            return StreamProgress::done;
          }
          checked_at = now;
        }
        std::vector<Json> rows;
        const bool more = next(rows);
        std::string lines;
        for (const Json& row : rows) lines += encode_response_row(row);
        send(lines);
        return more ? StreamProgress::more : StreamProgress::done;
      };
  return {};
}

}  // namespace tandemq
