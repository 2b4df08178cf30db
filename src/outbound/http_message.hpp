// http_message: formats an HTTP/1.1 request and parses its response. It supports the three
// ways in which RFC 9112 delimits a body: Content-Length, chunks and the end of the connection. The
// input is untrusted, and the reader limits it to kHttpResponseMax. It also splits the heads of
// requests, for our servers, and of responses to handshakes. Pure functions; any thread.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kHttpResponseMax = 65'536;  // Bytes, including the head.

struct HttpRequest {
  std::string path;
  std::string body;
  std::string_view method = "POST";  // A string literal, like content_type.
  std::string_view content_type = "application/json";
};

// Returns the text of a request, with head and body. An empty `token` omits the Authorization
// header.
std::string http_text(const HttpRequest& request, const std::string& host,
                      const std::string& token);

struct HttpResponse {
  int status = 0;
  std::string body;
  bool stays_open = false;  // Whether the connection can be reused.
};

// Parses the bytes received so far. Returns nothing if more are needed, and an error if they are
// invalid. `ended` says that the server has closed the connection.
Result<std::optional<HttpResponse>> parse_http_response(std::string_view bytes, bool ended);

using HttpFields = std::vector<std::pair<std::string_view, std::string_view>>;

// Views into the text of a request.
struct HttpRequestHead {
  std::string_view method;
  std::string_view target;
  std::string_view version;
  HttpFields fields;  // Names and trimmed values.
};

struct HttpResponseHead {
  int status = 0;
  HttpFields fields;
};

// Splits a request line and its header fields. Returns nothing if they are malformed, or if the
// empty line is missing. The caller bounds the size of `text`.
std::optional<HttpRequestHead> split_request_head(std::string_view text);
// Splits a status line and its header fields. Returns nothing if they are malformed, or if the
// empty line is missing.
std::optional<HttpResponseHead> split_response_head(std::string_view text);
// Returns whether all bytes are allowed in an HTTP head: no control characters but CR, LF and tab.
bool is_http_text(std::string_view bytes);

}  // namespace tandemq
