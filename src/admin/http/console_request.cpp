#include "admin/http/console_request.hpp"

#include "admin/http/console_files.hpp"
#include "admin/http/openapi.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kOperatorBodyMax = 16U << 20U;
constexpr std::size_t kViewerBodyMax = 16U << 10U;
constexpr Seconds kStalledSessionTimeout = 60s;
constexpr std::string_view kApi = "/v1/";
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' "
    "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

struct ConsoleError {
  int status;
  const char* code;
};
constexpr std::array<ConsoleError, 12> kConsoleErrors = {{{400, "bad_request"},
                                                          {401, "no_session"},
                                                          {403, "forbidden"},
                                                          {404, "not_found"},
                                                          {405, "method_not_allowed"},
                                                          {409, "failed"},
                                                          {411, "bad_request"},
                                                          {413, "bad_request"},
                                                          {415, "bad_request"},
                                                          {429, "too_many_requests"},
                                                          {500, "internal"},
                                                          {503, "busy"}}};

Json json_of(const CommandArgument& argument) {
  constexpr std::array kKinds = {"word", "words", "option", "flag"};
  constexpr std::array kTypes = {"text", "number", "boolean", "path", "time"};
  Json json{{"name", argument.name},
            {"kind", kKinds.at(static_cast<std::size_t>(argument.kind))},
            {"type", kTypes.at(static_cast<std::size_t>(argument.type))},
            {"required", argument.required},
            {"description", argument.description}};
  if (argument.type == CommandArgument::Type::number) json["max"] = argument.max;
  if (argument.secret) json["secret"] = true;
  if (!argument.allowed.empty())
    json["allowed"] = std::vector<std::string>(argument.allowed.begin(), argument.allowed.end());
  return json;
}

Json json_of(const CommandColumn& column) {
  constexpr std::array kShows = {"text", "count",    "bytes",   "time",
                                 "age",  "duration", "seconds", "payload"};
  return {{"key", column.key},
          {"title", column.title},
          {"show", kShows.at(static_cast<std::size_t>(column.show))},
          {"minor", column.minor}};
}

Json json_of(const Command& command) {
  constexpr std::array kResponses = {"record", "rows", "live"};
  Json arguments = Json::array();
  for (const CommandArgument& argument : command.arguments)
    if (argument.is_in_api()) arguments.push_back(json_of(argument));
  Json columns = Json::array();
  for (const CommandColumn& column : command.columns) columns.push_back(json_of(column));
  return {{"name", command.name},
          {"description", command.description},
          {"response", kResponses.at(static_cast<std::size_t>(command.response))},
          {"changes", command.effect == Command::Effect::changes ||
                          command.effect == Command::Effect::configures},
          {"role", name(lowest_role(command).value_or(ConsoleRole::admin))},
          {"asks_password", command.asks_password},
          {"arguments", std::move(arguments)},
          {"columns", std::move(columns)}};
}

}  // namespace

bool is_for_console(const IncomingRequest& request) {
  return request.path.starts_with(kApi) || request.path.starts_with("/console/") ||
         (request.path == "/" && request.accepts_html);
}

void refuse_console(OutgoingResponse& response, int status, const std::string& message) {
  const auto* const found =
      std::find_if(kConsoleErrors.begin(), kConsoleErrors.end(),
                   [status](const ConsoleError& one) { return one.status == status; });
  const char* const code = found == kConsoleErrors.end() ? "failed" : found->code;
  respond_json(response, status, {{"error", {{"code", code}, {"text", message}}}});
}

Json commands_json() {
  Json all = Json::array();
  for (const Command& command : commands())
    if (lowest_role(command)) all.push_back(json_of(command));
  return all;
}

void ConsoleRequest::serve() {
  connection_.respond([this](OutgoingResponse& response) { route(response); }, refuse_console);
}

void ConsoleRequest::route(OutgoingResponse& response) {
  response.set_header("X-Content-Type-Options", "nosniff");
  response.set_header("Referrer-Policy", "no-referrer");
  response.set_header("X-Accel-Buffering",
                      "no");  // Otherwise nginx holds back the rows of streams.
  const bool reads = request_.is_read_only();
  const bool is_api = request_.path.starts_with(kApi);
  if (!connection_.is_secure() && (!parts_.is_local || parts_.has_tls)) {
    const bool moves = parts_.has_tls && reads && !is_api;
    if (moves)
      response.set_header("Location", fmt::format("https://{}{}", request_.host, request_.path));
    return refuse_console(response, moves ? 308 : 403,
                          "The web console needs TLS: open it with https://, or set admin.http to "
                          "https://HOST:PORT?cert=FILE&key=FILE.");
  }
  // With TLS, the browser rejects the certificate for a foreign name.
  if (!connection_.is_secure() && request_.has_foreign_host())
    return refuse_console(response, 403,
                          "Without TLS, open the web console as 'localhost' or by its address.");
  if (request_.method == "GET" && request_.path.starts_with(kDownloadPath))
    return serve_download(response);
  if (!is_api) return serve_file(response);
  response.set_header("Cache-Control", "no-store");
  const bool lists = request_.path == "/v1/commands";
  const bool describes = request_.path == "/v1/openapi.json";
  const bool gets = lists || describes || request_.path == "/v1/session";
  if (gets ? !reads : request_.method != "POST") {
    response.set_header("Allow", gets ? "GET, HEAD" : "POST");
    return refuse_console(response, 405,
                          gets ? "Use GET here." : "Commands are sent as POST /v1/COMMAND.");
  }
  if (lists) return respond_json(response, 200, commands_json());
  if (describes) return response.set_content(200, openapi_text(), "application/json");
  if (request_.is_cross_origin())
    return refuse_console(response, 403,
                          "A page of another site must not use the web console. Behind a proxy, "
                          "open the console with https://.");
  if (request_.path == "/v1/login") return log_in(response);
  if (authenticate(response)) serve_session(response);
}

void ConsoleRequest::serve_session(OutgoingResponse& response) {
  if (request_.path == "/v1/session") return show_session(response);
  if (request_.path == "/v1/renew") return renew(response);
  if (request_.path == "/v1/logout") return log_out(response);
  auto admitted = parts_.limits.admit(session_);
  if (!admitted) return refuse_console(response, 503, admitted.error().text);
  admission_ = std::move(*admitted);
  connection_.trust(kStalledSessionTimeout);
  if (request_.path == "/v1/password") return change_password(response);
  run_command(response);
}

// The ticket is the only credential, because a link cannot carry the header that a cookie needs.
void ConsoleRequest::serve_download(OutgoingResponse& response) {
  response.set_header("Cache-Control", "no-store");
  auto admitted = parts_.limits.admit(ConsoleSession());
  if (!admitted) return refuse_console(response, 503, admitted.error().text);
  if (!parts_.calls.start_download(request_.path.substr(kDownloadPath.size()),
                                   connection_.address(), response))
    return refuse_console(response, 404, "This link has been used, or has expired.");
  admission_ = std::move(*admitted);
  connection_.trust(kStalledSessionTimeout);
}

void ConsoleRequest::serve_file(OutgoingResponse& response) {
  const ConsoleFile* const file = find_console_file(request_.path);
  if (file == nullptr) return refuse_console(response, 404, "There is no such file.");
  const std::string tag = etag_of(*file);
  response.set_header("Content-Security-Policy", kPolicy);
  response.set_header("Cache-Control", "no-cache");
  response.set_header("ETag", tag);
  if (request_.if_none_match == tag) {
    response.status = 304;
    return;
  }
  response.set_content(200, std::string(file->bytes), file->type);
}

void ConsoleRequest::run_command(OutgoingResponse& response) {
  CallerRights rights;
  rights.body_max = session_.role == ConsoleRole::viewer ? kViewerBodyMax : kOperatorBodyMax;
  if (session_.has_account)
    rights.confirm = [this](const std::string& password) {
      return confirm(password).map([](const ConsoleSession&) {});
    };
  // Only a new request shows that the proxy still admits the person. A backup or change may finish.
  const Command* const command = command_at(request_.path);
  const bool reads = command == nullptr || command->effect < Command::Effect::changes;
  const auto ends_at = std::chrono::steady_clock::now() + session_.sign_on_lifetime;
  rights.is_still_valid = [this, reads, ends_at] {
    if (session_.is_sign_on() && reads && std::chrono::steady_clock::now() > ends_at) return false;
    const auto found = session_.is_sign_on()
                           ? parts_.callbacks.sign_on(request_.sign_on, connection_.address())
                           : parts_.callbacks.find(session_.token, connection_.address());
    return found ? found->role >= session_.role
                 : found.error().cause == ConsoleRefusal::Cause::no_response;
  };
  if (request_.path == "/v1/streams")
    return parts_.calls.respond_merged(connection_, response, own_call(""), rights);
  parts_.calls.respond(connection_, response, own_call(""), rights);
}

}  // namespace tandemq
