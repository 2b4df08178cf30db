#include "outbound/http_message.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";

struct Head {
  int status = 0;
  std::optional<std::size_t> body_size;
  bool chunked = false;
  bool stays_open = true;
};

using Parsed = Result<std::optional<HttpResponse>>;

bool is_http_token(std::string_view text) {
  return !text.empty() && is_alphanumeric_or("!#$%&'*+-.^_`|~", text);
}

// Returns the status of a line such as "HTTP/1.1 200 OK". The reason phrase is optional.
std::optional<int> status_of(std::string_view line) {
  constexpr std::string_view kBegin = "HTTP/1.";
  constexpr std::size_t kDigits = 3;
  const std::size_t at = kBegin.size() + 2;
  if (!line.starts_with(kBegin) || line.size() < at + kDigits || line[at - 1] != ' ')
    return std::nullopt;
  if (line.size() > at + kDigits && line[at + kDigits] != ' ') return std::nullopt;
  const auto status = parse_number<std::size_t>(line.substr(at, kDigits));
  if (!status) return std::nullopt;
  return static_cast<int>(*status);
}

Result<void> parse_field(std::string_view line, Head& head) {
  const std::size_t colon = line.find(':');
  if (colon == 0 || colon == std::string_view::npos) return failure("a header that is not valid");
  const std::string name = to_lower(line.substr(0, colon));
  const std::string value = to_lower(trim(line.substr(colon + 1), kBlanks));
  if (name == "content-length") {
    const auto size = parse_number<std::size_t>(value);
    if (!size || (head.body_size && head.body_size != size))
      return failure("a Content-Length that is not valid");
    head.body_size = size;
  } else if (name == "transfer-encoding") {
    if (value != "chunked") return failure("a Transfer-Encoding that we did not ask for");
    head.chunked = true;
  } else if (name == "connection" && value == "close") {
    head.stays_open = false;
  }
  return {};
}

Result<Head> parse_head(std::string_view text) {
  Head head;
  std::size_t end = text.find(kLineEnd);
  const std::string_view first = text.substr(0, end);
  const auto status = status_of(first);
  if (!status) return failure("no valid HTTP/1.1 response");
  head.status = *status;
  head.stays_open = first.starts_with("HTTP/1.1");
  while (end != std::string_view::npos) {
    text.remove_prefix(end + kLineEnd.size());
    end = text.find(kLineEnd);
    if (auto parsed = parse_field(text.substr(0, end), head); !parsed)
      return tl::unexpected(parsed.error());
  }
  // Two ways to delimit the body allow request smuggling.
  if (head.chunked && head.body_size) return failure("both a Content-Length and chunks");
  return head;
}

Parsed more_unless(bool ended) {
  if (ended) return failure("a response that ends before it is complete");
  return std::nullopt;
}

HttpResponse response_of(const Head& head, std::string body, bool surplus) {
  return {head.status, std::move(body), head.stays_open && !surplus};
}

Parsed parse_chunks(const Head& head, std::string_view rest, bool ended) {
  std::string body;
  while (true) {
    const std::size_t line_end = rest.find(kLineEnd);
    if (line_end == std::string_view::npos) return more_unless(ended);
    const std::string_view line = rest.substr(0, line_end);
    const auto size = parse_number<std::size_t>(trim(line.substr(0, line.find(';')), kBlanks), 16);
    if (!size || *size > kHttpResponseMax) return failure("a chunk whose size is not valid");
    if (*size == 0) break;
    rest.remove_prefix(line_end + kLineEnd.size());
    if (rest.size() < *size + kLineEnd.size()) return more_unless(ended);
    if (rest.substr(*size, kLineEnd.size()) != kLineEnd)
      return failure("a chunk that does not match its size");
    body += rest.substr(0, *size);
    rest.remove_prefix(*size + kLineEnd.size());
  }
  // Skip the line of the last chunk, any trailer fields, and the empty line.
  const std::size_t end = rest.find(kHeadEnd);
  if (end == std::string_view::npos) return more_unless(ended);
  return response_of(head, std::move(body), rest.size() > end + kHeadEnd.size());
}

// Returns the first line of a head and adds its fields, or returns "" if the head is malformed.
std::string_view split_head(std::string_view text, HttpFields& fields) {
  constexpr std::size_t kNone = std::string_view::npos;
  const std::size_t head_end = text.find(kHeadEnd);
  if (head_end == kNone || !is_http_text(text)) return {};
  text = text.substr(0, head_end + kLineEnd.size());
  const auto take_line = [&text] {
    const std::string_view line = text.substr(0, text.find(kLineEnd));
    text.remove_prefix(line.size() + kLineEnd.size());
    return line;
  };
  const std::string_view first = take_line();
  if (first.find_first_of(kLineEnd) != kNone) return {};
  while (!text.empty()) {
    const std::string_view line = take_line();
    const std::size_t colon = line.find(':');
    // This also refuses the obsolete folding of a field over several lines.
    if (colon == kNone || !is_http_token(line.substr(0, colon)) ||
        line.find_first_of(kLineEnd) != kNone)
      return {};
    fields.emplace_back(line.substr(0, colon), trim(line.substr(colon + 1), kBlanks));
  }
  return first;
}

}  // namespace

std::string http_text(const HttpRequest& request, const std::string& host,
                      const std::string& token) {
  std::string text =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n",
                  request.method, request.path, host, request.content_type, request.body.size());
  if (!token.empty()) text += fmt::format("Authorization: {}\r\n", token);
  return fmt::format("{}\r\n{}", text, request.body);
}

Result<std::optional<HttpResponse>> parse_http_response(std::string_view bytes, bool ended) {
  const std::size_t head_end = bytes.find(kHeadEnd);
  if (head_end == std::string_view::npos) return more_unless(ended);
  const Result<Head> head = parse_head(bytes.substr(0, head_end));
  if (!head) return tl::unexpected(head.error());
  const std::string_view rest = bytes.substr(head_end + kHeadEnd.size());
  if (head->status == 204 && !head->chunked && !head->body_size)  // RFC 9112 section 6.3.
    return response_of(*head, {}, !rest.empty());
  if (head->chunked) return parse_chunks(*head, rest, ended);
  if (!head->body_size) {
    if (!ended) return std::nullopt;
    return response_of(*head, std::string(rest), true);
  }
  if (*head->body_size > kHttpResponseMax) return failure("a response that is too long");
  if (rest.size() < *head->body_size) return more_unless(ended);
  return response_of(*head, std::string(rest.substr(0, *head->body_size)),
                     rest.size() > *head->body_size);
}

std::optional<HttpRequestHead> split_request_head(std::string_view text) {
  HttpRequestHead head;
  const std::string_view first = split_head(text, head.fields);
  const std::size_t target = first.find(' ');
  const std::size_t version = first.rfind(' ');
  if (version == target) return std::nullopt;
  head.method = first.substr(0, target);
  head.target = first.substr(target + 1, version - target - 1);
  head.version = first.substr(version + 1);
  if (!is_http_token(head.method) || head.target.find(' ') != std::string_view::npos)
    return std::nullopt;
  return head;
}

std::optional<HttpResponseHead> split_response_head(std::string_view text) {
  HttpFields fields;
  const auto status = status_of(split_head(text, fields));
  if (!status) return std::nullopt;
  return HttpResponseHead{*status, std::move(fields)};
}

bool is_http_text(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](unsigned char c) {
    return (c >= ' ' && c != 0x7F) || c == '\r' || c == '\n' || c == '\t';
  });
}

}  // namespace tandemq
