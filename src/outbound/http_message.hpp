// http_message: formats an HTTP/1.1 request and parses its response (RFC 9112), for all our
// clients. For our servers, it splits the heads of requests and formats responses. The input is
// untrusted. Boost.Beast does the work, and is kept out of this header because it compiles slowly.
// Nothing here does I/O; any thread.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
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
  std::string from{};  // The From header, which must have no control characters; empty for none.
};

// Returns the text of a request, with head and body. An empty `token` omits the Authorization
// header.
std::string http_text(const HttpRequest& request, const std::string& host,
                      const std::string& token);

struct HttpResponseHead {
  int status = 0;
  std::vector<std::pair<std::string, std::string>> fields;  // Names and trimmed values.

  // Returns the values of all fields with this name in any case, joined by commas.
  [[nodiscard]] std::string field(std::string_view name) const;
};

// Parses one response as its bytes arrive. One thread at a time.
class HttpResponseParser {
 public:
  explicit HttpResponseParser(std::uint64_t body_max = UINT64_MAX);  // Bytes.
  ~HttpResponseParser();

  // Parses the next bytes, and appends their share of the body to `body`. `ended` says that the
  // server has closed the connection after them. Fails if the response is invalid, too long or cut
  // short; the error never quotes the server. Do not call it again after a failure.
  Result<void> put(std::string_view bytes, bool ended, std::string& body);

  // Returns the head, or null until a whole valid head has arrived.
  [[nodiscard]] const HttpResponseHead* head() const;
  [[nodiscard]] bool is_complete() const;
  // Returns whether the response is complete, and its connection can serve another request.
  [[nodiscard]] bool stays_open() const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

struct HttpResponse {
  int status = 0;
  std::string body;
  bool stays_open = false;  // Whether the connection can be reused.
};

// Parses the bytes received so far. Returns nothing if more are needed, and an error if they are
// invalid or announce a body above kHttpResponseMax. `ended` says that the server has closed the
// connection.
Result<std::optional<HttpResponse>> parse_http_response(std::string_view bytes, bool ended);

using HttpFields = std::vector<std::pair<std::string_view, std::string_view>>;

// Views into the text of a request.
struct HttpRequestHead {
  std::string_view method;
  std::string_view target;
  std::string_view version;
  HttpFields fields;  // Names and trimmed values.
};

struct BadRequestHead {
  // `length` and `encoding` mean that a Content-Length or a Transfer-Encoding leaves the end of the
  // body in doubt.
  enum class Cause : std::uint8_t { syntax, length, encoding };
  Cause cause = Cause::syntax;
  std::string_view target{};  // Empty for Cause::syntax.
};

// Splits a request line of HTTP/1.0 or 1.1 and its header fields. `text` must end with the empty
// line, and the caller bounds its size.
tl::expected<HttpRequestHead, BadRequestHead> split_request_head(std::string_view text);
// Returns a status line, the fields and the empty line. A value must have less than 64 KB, and is
// cut at a line break, so that it cannot add a field.
std::string http_response_head(int status, const HttpFields& fields);
// Returns the bytes as one chunk of a body. Without bytes, this is the chunk that ends the body.
std::string http_chunk(std::string_view bytes);
// Splits a status line and its header fields. Returns nothing if they are malformed, or if the
// empty line is missing.
std::optional<HttpResponseHead> split_response_head(std::string_view text);
// Returns whether all bytes are allowed in an HTTP head: no control characters but CR, LF and tab.
bool is_http_text(std::string_view bytes);

}  // namespace tandemq
