// http_message: a POST of HTTP/1.1, and its answer from the bytes that have come so far. Of RFC
// 9112 it knows what such answers use: a body by Content-Length, in chunks, or up to the end of the
// connection. The bytes are not trusted, and the reader bounds them by kHttpResponseMax.
// Also splits the head of a request, for the servers, and that of a response to a handshake.
// Pure values; any thread.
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

inline constexpr std::size_t kHttpResponseMax = 65'536;  // Bytes, all in all.

struct HttpRequest {
  std::string path;
  std::string body;
};

// The whole of it as HTTP; without a token there is no header for it.
std::string http_text(const HttpRequest& request, const std::string& host,
                      const std::string& token);

struct HttpResponse {
  int status = 0;
  std::string body;
  bool stays_open = false;  // The connection is good for the next request.
};

// Nothing: more is to come. `ended`: the server has closed, there is no more.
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
std::optional<HttpResponseHead> split_response_head(std::string_view text);  // The same.
// Returns whether a head may contain all these bytes.
bool is_http_text(std::string_view bytes);

}  // namespace tandemq
