#include "admin/console_visit.hpp"

#include "admin/console_files.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kCommandBytesMax = 16U << 20U;  // Of a request with a token.
constexpr std::size_t kLoginBytesMax = 4U << 10U;
constexpr std::string_view kApi = "/v1/";
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' "
    "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

struct ConsoleError {
  int status;
  const char* code;
};
constexpr std::array<ConsoleError, 9> kConsoleErrors = {{{400, "wrong_request"},
                                                         {401, "no_session"},
                                                         {403, "not_allowed"},
                                                         {404, "not_found"},
                                                         {405, "wrong_method"},
                                                         {409, "failed"},
                                                         {429, "slow_down"},
                                                         {500, "internal"},
                                                         {503, "busy"}}};

std::string bearer_of(const std::string& authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const bool is_bearer =
      authorization.size() > kScheme.size() &&
      std::equal(kScheme.begin(), kScheme.end(), authorization.begin(),
                 [](char a, char b) { return a == std::tolower(static_cast<unsigned char>(b)); });
  return is_bearer ? authorization.substr(kScheme.size()) : "";
}

void refuse_entry(httplib::Response& response, const ConsoleRefusal& refusal) {
  using Why = ConsoleRefusal::Why;
  const int status = refusal.why == Why::denied ? 401 : refusal.why == Why::paused ? 429 : 503;
  refuse_console(response, status, refusal.text);
}

Json json_of(const CommandArgument& argument) {
  constexpr std::array kKinds = {"word", "words", "option", "flag"};
  constexpr std::array kTypes = {"text", "number", "yes", "path"};
  Json json{{"name", argument.name},
            {"kind", kKinds.at(static_cast<std::size_t>(argument.kind))},
            {"type", kTypes.at(static_cast<std::size_t>(argument.type))},
            {"required", argument.required},
            {"about", argument.about}};
  if (argument.type == CommandArgument::Type::number) json["max"] = argument.max;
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
  constexpr std::array kAnswers = {"record", "rows", "live"};
  Json arguments = Json::array();
  for (const CommandArgument& argument : command.arguments)
    if (!argument.local) arguments.push_back(json_of(argument));
  Json columns = Json::array();
  for (const CommandColumn& column : command.columns) columns.push_back(json_of(column));
  return {{"name", command.name},
          {"about", command.about},
          {"answer", kAnswers.at(static_cast<std::size_t>(command.answer))},
          {"changes", command.effect == Command::Effect::changes},
          {"viewer", command.effect == Command::Effect::shows},
          {"arguments", std::move(arguments)},
          {"columns", std::move(columns)}};
}

bool is_on_console(const Command& command) {
  return is_for_broker(command) && command.effect != Command::Effect::admits;
}

}  // namespace

bool is_for_console(std::string_view head) {
  const std::string_view line = head.substr(0, head.find('\r'));
  std::string_view path = line.substr(std::min(line.find(' ') + 1, line.size()));
  path = path.substr(0, path.find_first_of(" ?"));
  return path.starts_with(kApi) || path.starts_with("/console/") ||
         (path == "/" && head.find("text/html") != std::string_view::npos);
}

void refuse_console(httplib::Response& response, int status, const std::string& why) {
  const auto* const found =
      std::find_if(kConsoleErrors.begin(), kConsoleErrors.end(),
                   [status](const ConsoleError& one) { return one.status == status; });
  const char* const code = found == kConsoleErrors.end() ? "failed" : found->code;
  answer_json(response, status, {{"error", {{"code", code}, {"text", why}}}});
}

Json commands_json() {
  Json all = Json::array();
  for (const Command& command : commands())
    if (is_on_console(command)) all.push_back(json_of(command));
  return all;
}

ConsoleVisit::ConsoleVisit(HttpConnection& connection, const Parts& parts)
    : connection_(connection), parts_(parts) {
  set_listening(parts.listening);
  set_payload_max_length(kCommandBytesMax);
  set_default_headers({{"X-Content-Type-Options", "nosniff"}, {"Referrer-Policy", "no-referrer"}});
  std::string ip;
  int port = 0;
  connection.get_remote_ip_and_port(ip, port);
  const bool is_v6 = ip.find(':') != std::string::npos;
  address_ = (is_v6 ? "[" + ip + "]" : ip) + ":" + std::to_string(port);
}

void ConsoleVisit::serve(const std::string& refusal) {
  refusal_ = refusal;
  set_pre_routing_handler([this](const httplib::Request& request, httplib::Response& response) {
    return answer_without_body(request, response) ? httplib::Server::HandlerResponse::Handled
                                                  : httplib::Server::HandlerResponse::Unhandled;
  });
  Post("/v1/.*", [this](const httplib::Request& request, httplib::Response& response) {
    session_ ? run_command(request, response) : log_in(request, response);
  });
  set_exception_handler(
      [](const httplib::Request&, httplib::Response& response, std::exception_ptr) {
        refuse_console(response, 500, "The command failed: out of memory, or a bug in the broker.");
      });
  set_error_handler([](const httplib::Request&, httplib::Response& response) {
    if (response.body.empty())
      refuse_console(response, response.status, "The request is not valid HTTP, or too long.");
  });
  answer_request(connection_, [](httplib::Request& request) { request.ranges.clear(); });
}

bool ConsoleVisit::answer_without_body(const httplib::Request& request,
                                       httplib::Response& response) {
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!refusal_.empty()) {
    const bool moves = parts_.has_tls && reads && !request.path.starts_with(kApi);
    refuse_console(response, moves ? 308 : 403, refusal_);
    if (moves)
      response.set_header("Location", "https://" + request.get_header_value("Host") + request.path);
    return true;
  }
  if (!request.path.starts_with(kApi)) {
    answer_file(request, response);
    return true;
  }
  response.set_header("Cache-Control", "no-store");
  const bool lists = request.path == "/v1/commands";
  if (lists ? !reads : request.method != "POST") {
    response.set_header("Allow", lists ? "GET, HEAD" : "POST");
    refuse_console(response, 405,
                   lists ? "Use GET here." : "Commands are sent as POST /v1/COMMAND.");
    return true;
  }
  if (lists) {
    answer_json(response, 200, commands_json());
    return true;
  }
  if (request.path == "/v1/login") return false;
  auto found =
      parts_.callbacks.find(bearer_of(request.get_header_value("Authorization")), address_);
  if (!found) {
    response.set_header("WWW-Authenticate", "Bearer");
    refuse_entry(response, found.error());
    return true;
  }
  session_ = std::move(*found);
  connection_.grant(std::chrono::hours(24 * 365), kCommandBytesMax);
  // Without a length there is no body (RFC 9112, section 6.3), but the library would wait for one.
  if (request.has_header("Content-Length") || request.has_header("Transfer-Encoding")) return false;
  run_command(request, response);
  return true;
}

void ConsoleVisit::answer_file(const httplib::Request& request, httplib::Response& response) {
  const ConsoleFile* const file = find_console_file(request.path);
  if (file == nullptr) return refuse_console(response, 404, "There is no such file.");
  const std::string tag = tag_of(*file);
  response.set_header("Content-Security-Policy", kPolicy);
  response.set_header("Cache-Control", "no-cache");
  response.set_header("ETag", tag);
  if (request.get_header_value("If-None-Match") == tag) {
    response.status = 304;
    return;
  }
  response.status = 200;
  response.set_content(file->bytes.data(), file->bytes.size(), file->type);
}

void ConsoleVisit::log_in(const httplib::Request& request, httplib::Response& response) {
  const Result<Json> body = parse_json(request.body);
  if (request.body.size() > kLoginBytesMax || !body || text_of(*body, "code").empty())
    return refuse_console(response, 400,
                          "Send {\"code\": \"CODE\"}, as 'tandemqctl console' shows it.");
  const auto session = parts_.callbacks.log_in(text_of(*body, "code"), address_);
  AdminCall call;
  call.command = "login";
  call.console = address_;
  if (session) {
    call.user = session->user;
    answer_json(response, 200,
                {{"token", session->token},
                 {"role", session->may_change ? "operator" : "viewer"},
                 {"user", session->user},
                 {"ends_at", session->ends_at_ms}});
  } else {
    call.error = session.error().text;
    refuse_entry(response, session.error());
  }
  parts_.calls.report(std::move(call));
}

void ConsoleVisit::run_command(const httplib::Request& request, httplib::Response& response) {
  AdminCall call;
  call.user = session_->user;
  call.console = address_;
  CallerRights rights;
  rights.may = [this](const Command& command) -> Result<void> {
    const std::string name(command.name);
    if (!is_on_console(command))
      return failure("Run 'tandemqctl " + name + "' on the node instead.");
    if (!session_->may_change && command.effect != Command::Effect::shows)
      return failure("This session may only look, and '" + name + "' needs an operator.");
    return {};
  };
  rights.lasts = [this] {
    const auto found = parts_.callbacks.find(session_->token, address_);
    return found || found.error().why == ConsoleRefusal::Why::no_answer;
  };
  parts_.calls.answer(request, response, std::move(call), rights);
}

}  // namespace tandemq
