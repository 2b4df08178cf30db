// OutgoingResponse: the response that a handler fills in, with either a whole body or a stream.
// Every response closes its connection. Used by one worker thread.
#pragma once

#include "admin/http/incoming_request.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

struct OutgoingResponse {
  // After `failed` the body lacks its end, so the client can tell that the body is incomplete.
  enum class Progress : std::uint8_t { more, done, failed };
  // Waits until the socket has taken the bytes. Returns false if the client is lost, which
  // also ends the stream.
  using Send = std::function<bool(std::string_view bytes)>;
  // Sends the next part of a body, if there is one. Called again while it returns `more`.
  using Stream = std::function<Progress(const Send&)>;

  int status = 200;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string type;  // The Content-Type; empty without a body.
  std::string body;
  Stream stream;                             // If set, replaces `body`. Needs a trusted client.
  std::optional<std::uint64_t> stream_size;  // Bytes. Without a size, the stream is sent in chunks.

  // Adds a field, even if the name is there already.
  void set_header(std::string_view name, std::string_view value) {
    headers.emplace_back(name, value);
  }
  void set_content(int http_status, std::string bytes, std::string_view content_type) {
    status = http_status;
    body = std::move(bytes);
    type = content_type;
  }
  // Returns all that precedes the stream: the head and, unless the method is HEAD, `body`. The body
  // is compressed if the request accepts gzip.
  [[nodiscard]] std::string text_for(const IncomingRequest& request) const;
};

}  // namespace tandemq
