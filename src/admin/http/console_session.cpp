// ConsoleRequest: the routes of a session (login, session, renew, logout, password) and its cookie.
#include "admin/http/console_request.hpp"
#include "base/fmt.hpp"
#include "base/time.hpp"
#include "outbound/json_reply.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

void refuse_access(OutgoingResponse& response, const ConsoleRefusal& refusal) {
  using Cause = ConsoleRefusal::Cause;
  const int status = refusal.cause == Cause::denied   ? 401
                     : refusal.cause == Cause::paused ? 429
                                                      : 503;
  refuse_console(response, status, refusal.text);
}

// A browser accepts the prefix __Host- only over TLS, and only from the host itself.
std::string cookie_name(const HttpConnection& connection, const std::string& stem) {
  return connection.is_secure() ? "__Host-" + stem : stem;
}

std::string cookie_line(const HttpConnection& connection, const std::string& stem,
                        const std::string& value, Seconds lifetime) {
  // The origin reveals that a proxy has ended TLS.
  const bool has_tls =
      connection.is_secure() || connection.request().origin.starts_with("https://");
  return fmt::format("{}={}; Max-Age={}; Path=/; HttpOnly; SameSite=Strict{}",
                     cookie_name(connection, stem), value, lifetime.count(),
                     has_tls ? "; Secure" : "");
}

}  // namespace

void ConsoleRequest::set_cookie(OutgoingResponse& response) const {
  const Milliseconds left =
      Instant{session_.ends_at_ms} - to_instant(std::chrono::system_clock::now());
  response.set_header("Set-Cookie",
                      cookie_line(connection_, parts_.callbacks.cookies.front(), session_.token,
                                  std::max(1s, std::chrono::ceil<Seconds>(left))));
}

void ConsoleRequest::delete_cookies(OutgoingResponse& response) const {
  for (const std::string& stem : parts_.callbacks.cookies)
    if (!request_.cookie(cookie_name(connection_, stem)).empty())
      response.set_header("Set-Cookie", cookie_line(connection_, stem, "", 0s));
}

AdminCall ConsoleRequest::own_call(const char* command) const {
  AdminCall call;
  call.command = command;
  call.user = session_.user;
  call.role = session_.role;
  call.console = connection_.address();
  return call;
}

bool ConsoleRequest::authenticate(OutgoingResponse& response) {
  const bool signs_on =
      parts_.callbacks.sign_on && request_.bearer.empty() && !request_.sign_on.users.empty();
  std::vector<std::string> tokens;
  if (!request_.bearer.empty()) {
    tokens.push_back(request_.bearer);
  } else {
    for (const std::string& stem : parts_.callbacks.cookies)
      if (std::string value = request_.cookie(cookie_name(connection_, stem)); !value.empty())
        tokens.push_back(std::move(value));
    if ((signs_on || !tokens.empty()) && !request_.is_read_only() && !request_.has_console_header) {
      refuse_console(response, 403, "A request with the cookie needs the header 'X-Tandemq: 1'.");
      return false;
    }
  }
  ConsoleRefusal refusal{ConsoleRefusal::Cause::denied,
                         "Log in, or send an API token as 'Authorization: Bearer TOKEN'."};
  for (const std::string& token : tokens) {
    auto found = parts_.callbacks.find(token, connection_.address());
    if (found) {
      session_ = std::move(*found);
      return true;
    }
    refusal = std::move(found.error());
  }
  if (signs_on && refusal.cause != ConsoleRefusal::Cause::no_response) return sign_on(response);
  response.set_header("WWW-Authenticate", "Bearer");
  refuse_access(response, refusal);
  return false;
}

bool ConsoleRequest::sign_on(OutgoingResponse& response) {
  const auto found = parts_.callbacks.sign_on(request_.sign_on, connection_.address());
  if (found) {
    session_ = *found;
    if (request_.path == "/v1/session") parts_.calls.report(own_call("login"));
  } else if (found.error().cause == ConsoleRefusal::Cause::no_response) {
    refuse_access(response, found.error());
  } else {
    refuse_console(response, 403, "Single sign-on was refused: " + found.error().text + ".");
    audit_refusal(found.error());
  }
  return found.has_value();
}

void ConsoleRequest::show_session(OutgoingResponse& response) const {
  Json session{
      {"user", session_.user}, {"role", name(session_.role)}, {"account", session_.has_account}};
  if (session_.is_sign_on()) session["sso"] = true;
  if (session_.ends_at_ms != 0) session["expires_at"] = session_.ends_at_ms;
  respond_json(response, 200, session);
}

void ConsoleRequest::log_in(OutgoingResponse& response) {
  if (request_.content_length > kSmallBodyMax)
    return refuse_console(response, 413,
                          fmt::format("A login has at most {} bytes.", kSmallBodyMax));
  const Json body = parse_json(request_.body).value_or(Json());
  const std::string code = string_member(body, "code");
  const std::string user = string_member(body, "user");
  const std::string password = string_member(body, "password");
  if (code.empty() && (user.empty() || password.empty()))
    return refuse_console(response, 400,
                          "Send \"user\" and \"password\", or the \"code\" that 'tandemqctl "
                          "console' shows.");
  auto session = code.empty()
                     ? parts_.callbacks.check_password(user, password, connection_.address())
                     : parts_.callbacks.log_in(code, connection_.address());
  if (session) {
    session_ = std::move(*session);
    set_cookie(response);
    show_session(response);
    return parts_.calls.report(own_call("login"));
  }
  refuse_access(response, session.error());
  audit_refusal(session.error());
}

void ConsoleRequest::audit_refusal(const ConsoleRefusal& refusal) const {
  AdminCall call;
  call.command = "login";
  call.user = refusal.user;
  call.console = connection_.address();
  call.error = refusal.text;
  call.count = parts_.limits.count_refused_login(std::chrono::steady_clock::now());
  if (call.count > 0) parts_.calls.report(std::move(call));
}

// No other request counts as activity, because a page polls even when nobody is there.
void ConsoleRequest::renew(OutgoingResponse& response) {
  if (session_.number == 0) return refuse_console(response, 409, "Only a cookie needs a renewal.");
  auto renewed = parts_.callbacks.renew(session_.token, connection_.address());
  if (!renewed) return refuse_access(response, renewed.error());
  session_ = std::move(*renewed);
  set_cookie(response);
  show_session(response);
}

void ConsoleRequest::log_out(OutgoingResponse& response) {
  const Result<void> ended = session_.number == 0
                                 ? failure("Revoke the API token, or sign out at the proxy.")
                                 : parts_.callbacks.log_out(session_);
  if (request_.bearer.empty()) delete_cookies(response);
  AdminCall call = own_call("logout");
  if (ended) {
    respond_json(response, 200, Json::object());
  } else {
    call.error = ended.error().text;
    refuse_console(response, 409, call.error);
  }
  parts_.calls.report(std::move(call));
}

Result<ConsoleSession> ConsoleRequest::confirm(const std::string& password) const {
  if (!session_.has_account) return failure("This session has no account, and so no password.");
  if (password.empty()) return failure("Enter your own password to confirm this.");
  auto checked = parts_.callbacks.check_password(session_.user, password, connection_.address());
  if (checked) return std::move(*checked);
  return failure(checked.error().cause == ConsoleRefusal::Cause::denied ? "Your password is wrong."
                                                                        : checked.error().text);
}

// The change ends all sessions of the account, so the caller gets a new one. Without that, the
// password has changed all the same, and the next request asks for a login.
void ConsoleRequest::change_password(OutgoingResponse& response) {
  const Json body = parse_json(request_.body).value_or(Json());
  const std::string password = string_member(body, "new");
  if (password.empty())
    return refuse_console(response, 400, "Send the passwords as \"old\" and \"new\".");
  AdminCall call = own_call("password");
  const Result<ConsoleSession> checked = confirm(string_member(body, "old"));
  const Result<void> changed = checked.and_then(
      [&](const ConsoleSession& own) { return parts_.callbacks.set_password(own, password); });
  if (changed) {
    if (auto renewed = confirm(password)) {
      session_ = std::move(*renewed);
      set_cookie(response);
    }
    show_session(response);
  } else {
    call.error = changed.error().text;
    refuse_console(response, checked ? 409 : 403, call.error);
  }
  parts_.calls.report(std::move(call));
}

}  // namespace tandemq
