#include "admin/http/incoming_request.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "outbound/http_message.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr const char* kNoEncodingAdvice =
    "Send the body with a Content-Length, not with a Transfer-Encoding.";
constexpr const char* kOneLengthAdvice = "Send one Content-Length, as a decimal number of bytes.";

void set_error(IncomingRequest& request, int status, std::string text) {
  request.error_status = status;
  request.error = std::move(text);
}

void parse_request_field(std::string_view name, std::string_view value, IncomingRequest& request) {
  constexpr std::string_view kBearer = "Bearer ";
  constexpr std::string_view kBasic = "Basic ";
  const auto is = [name](std::string_view wanted) { return equals_ignoring_case(name, wanted); };
  const auto has = [value](std::string_view part) { return value.find(part) != value.npos; };
  if (is("Host")) request.host = value;
  if (is("From")) request.from = value;
  if (is("Cookie")) append_item(request.cookies, value, "; ");
  if (is("Origin")) request.origin = value;
  if (is("X-Tandemq-Origin")) request.page_origin = value;
  if (is("Sec-Fetch-Site")) request.fetch_site = value;
  if (is("X-Tandemq")) request.has_console_header = value == "1";
  if (is("If-None-Match")) request.if_none_match = value;
  if (is("Accept") && has("text/html")) request.accepts_html = true;
  if (is("Accept-Encoding") && has("gzip")) request.accepts_gzip = true;
  if (is("Expect")) request.expects_continue = equals_ignoring_case(value, "100-continue");
  if (is("Authorization") && equals_ignoring_case(value.substr(0, kBearer.size()), kBearer))
    request.bearer = value.substr(kBearer.size());
  if (is("Authorization") && equals_ignoring_case(value.substr(0, kBasic.size()), kBasic))
    request.sign_on.basic = value.substr(kBasic.size());
  if (is("X-Forwarded-User")) request.sign_on.users.emplace_back(value);
  if (is("X-Forwarded-Groups")) request.sign_on.groups.emplace_back(value);
  if (is("Transfer-Encoding")) set_error(request, 411, kNoEncodingAdvice);
  if (is("Content-Encoding") && !equals_ignoring_case(value, "identity"))
    set_error(request, 415, "Send the body uncompressed, without a Content-Encoding.");
}

bool is_foreign_host(const std::string& host) {
  const std::string stem = host.substr(0, host.find_last_not_of("0123456789") + 1);
  const bool has_port = stem.ends_with(':') && stem.size() < host.size();
  std::string name = has_port ? stem.substr(0, stem.size() - 1) : host;
  if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
  return !name.empty() && name != "localhost" && !parse_ip_address(name);
}

// Returns whether a page of this origin cannot have reached the server through DNS rebinding.
bool resists_rebinding(const std::string& origin) {
  constexpr std::string_view kPlainScheme = "http://";
  return origin.starts_with("https://") ||
         (origin.starts_with(kPlainScheme) && !is_foreign_host(origin.substr(kPlainScheme.size())));
}

}  // namespace

std::string IncomingRequest::cookie(std::string_view name) const {
  for (std::string_view one : split(cookies, ';'))
    if (trim(take_until(one, '=')) == name) return std::string(trim(one));
  return {};
}

// Sec-Fetch-Site decides if it is there, because a reverse proxy may have changed the host.
// Browsers omit it without TLS. The console's own header then proves the origin, because a page of
// another origin could add that only after a CORS preflight, which this server never grants.
bool IncomingRequest::is_cross_origin() const {
  if (!fetch_site.empty()) return fetch_site != "same-origin" && fetch_site != "none";
  if (origin == page_origin && resists_rebinding(origin)) return false;
  return !origin.empty() && !equals_ignoring_case(origin, "https://" + host) &&
         !equals_ignoring_case(origin, "http://" + host);
}

bool IncomingRequest::has_foreign_host() const {
  return is_foreign_host(host);
}

IncomingRequest parse_request_head(std::string_view text) {
  IncomingRequest request;
  const auto head = split_request_head(text.size() <= kRequestHeadMax ? text : "");
  std::string_view target = head ? head->target : head.error().target;
  request.path = take_until(target, '?');  // The path also selects the format of an error.
  if (!head) {
    using Cause = BadRequestHead::Cause;
    const Cause cause = head.error().cause;
    if (cause == Cause::encoding) set_error(request, 411, kNoEncodingAdvice);
    if (cause == Cause::length) set_error(request, 400, kOneLengthAdvice);
    if (cause == Cause::syntax)
      set_error(
          request, 400,
          fmt::format("This is not a valid HTTP request, or its head is longer than {} bytes, "
                      "or it took too long.",
                      kRequestHeadMax));
    return request;
  }
  request.method = head->method;
  bool has_length = false;
  for (const auto& [name, value] : head->fields) {
    parse_request_field(name, value, request);
    if (!equals_ignoring_case(name, "Content-Length")) continue;
    const auto length = parse_number<std::uint64_t>(value);
    if (length) request.content_length = *length;
    if (std::exchange(has_length, true) || !length) set_error(request, 400, kOneLengthAdvice);
  }
  return request;
}

std::size_t RequestReader::room() const {
  if (request_.error_status != 0) return 0;
  return (has_head_ ? request_.content_length - request_.body.size() : kRequestHeadMax) -
         input_.size();
}

void RequestReader::add(std::string_view bytes) {
  constexpr std::string_view kEmptyLine = "\r\n\r\n";
  if (bytes.empty()) return;
  const std::size_t searched = input_.size() - std::min(input_.size(), kEmptyLine.size());
  input_ += bytes;
  if (!has_head_) {
    const std::size_t end = input_.find(kEmptyLine, searched);
    if (end == std::string::npos) {
      if (input_.size() >= kRequestHeadMax || !is_http_text(bytes)) abandon();
      return;
    }
    request_ = parse_request_head(std::string_view(input_).substr(0, end + kEmptyLine.size()));
    input_ = input_.substr(end + kEmptyLine.size(), request_.content_length);
    input_.shrink_to_fit();
    has_head_ = true;
  }
  if (input_.size() == request_.content_length) request_.body = std::exchange(input_, {});
}

void RequestReader::abandon() {
  if (has_head_ || !input_.empty()) request_ = parse_request_head({});
}

}  // namespace tandemq
