// IncomingRequest: the fields of an HTTP request that the admin servers use, and their reader.
// Other header fields are ignored, and nothing is decoded: neither the path nor the body.
// Pure values; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kRequestHeadMax = 16U << 10U;  // Bytes.
// Bytes. A longer body is read only after the client has been authenticated.
inline constexpr std::size_t kSmallBodyMax = 4U << 10U;

// The unverified headers of single sign-on; see sign_on.hpp.
struct SignOnHeaders {
  std::vector<std::string> users;   // The value of each X-Forwarded-User.
  std::vector<std::string> groups;  // The value of each X-Forwarded-Groups: "GROUP,GROUP".
  std::string basic;                // The base64 of "Authorization: Basic BASE64".
};

struct IncomingRequest {
  std::string method;
  std::string path;  // Without the query.
  std::string host;
  std::string bearer;   // The token of "Authorization: Bearer TOKEN".
  std::string cookies;  // "NAME=VALUE; NAME=VALUE".
  std::string origin;
  std::string page_origin;  // X-Tandemq-Origin, in which the console names its own origin.
  std::string fetch_site;   // The value of Sec-Fetch-Site.
  std::string if_none_match;
  SignOnHeaders sign_on;
  std::string from;  // The login name of the person who runs tandemqctl; not verified.
  bool has_console_header = false;  // X-Tandemq: 1, which no form of another site can send.
  bool accepts_html = false;
  bool accepts_gzip = false;
  bool expects_continue = false;
  std::size_t content_length = 0;
  std::string body;  // Empty until all `content_length` bytes have been read.
  // If not 0, the server must refuse the request with this HTTP status and `error`.
  int error_status = 0;
  std::string error;

  [[nodiscard]] bool is_read_only() const { return method == "GET" || method == "HEAD"; }
  // Returns the value of the cookie, or "" if there is none.
  [[nodiscard]] std::string cookie(std::string_view name) const;
  // Returns true if a browser says that a page of another origin has sent the request. Another port
  // of the same host is another origin.
  [[nodiscard]] bool is_cross_origin() const;
  // Returns true unless `host` is empty, an IP address or localhost. A web page can make its own
  // name point to this machine (DNS rebinding), and its browser then sends that name.
  [[nodiscard]] bool has_foreign_host() const;
};

// Parses a request line and its header fields, including the empty line. Any other input, such as
// an incomplete head, yields a request with an error.
IncomingRequest parse_request_head(std::string_view text);

// Collects one request from the bytes of a connection, however they are divided.
class RequestReader {
 public:
  // Returns the most bytes that add() takes now, which is 0 for a complete or invalid request.
  [[nodiscard]] std::size_t room() const;
  void add(std::string_view bytes);
  // Returns whether the request can be answered: it is complete or invalid, or lacks only a body of
  // more than kSmallBodyMax bytes.
  [[nodiscard]] bool is_ready() const {
    return room() == 0 || request_.content_length > kSmallBodyMax;
  }
  // Returns true, once, if the client waits for "100 Continue" before it sends the body.
  [[nodiscard]] bool take_expectation() { return std::exchange(request_.expects_continue, false); }
  // Marks an incomplete request as invalid, unless the client has sent nothing.
  void abandon();
  [[nodiscard]] const IncomingRequest& request() const { return request_; }

 private:
  bool has_head_ = false;
  std::string input_;  // The head so far, then the body so far.
  IncomingRequest request_;
};

}  // namespace tandemq
