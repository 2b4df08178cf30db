#include "admin/http/incoming_request.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

int error_status_with(const std::string& fields) {
  return parse_request_head("POST / HTTP/1.1\r\n" + fields + "\r\n\r\n").error_status;
}

}  // namespace

TEST_CASE("a request head yields the fields that the servers use, in any case and undecoded") {
  const IncomingRequest request = parse_request_head(
      "POST /v1/a%20b?x=1 HTTP/1.0\r\nhost: a:1\r\nAUTHORIZATION: bearer t0\r\n"
      "Accept: text/html\r\nAccept-Encoding: br, gzip\r\nContent-Length:\t12 \r\n\r\n");
  CHECK(request.error_status == 0);
  CHECK(request.method == "POST");
  CHECK(request.path == "/v1/a%20b");
  CHECK(request.host == "a:1");
  CHECK(request.bearer == "t0");
  CHECK(request.accepts_html);
  CHECK(request.accepts_gzip);
  CHECK(request.content_length == 12);
}

TEST_CASE("a body needs exactly one valid length, and no encoding") {
  CHECK(error_status_with("Content-Encoding: identity") == 0);
  CHECK(error_status_with("Content-Encoding: br") == 415);
  CHECK(error_status_with("Transfer-Encoding: chunked") == 411);
  for (const char* length : {"", "-1", "1x", "99999999999999999999", "1\r\nContent-Length: 1"})
    CHECK(error_status_with(std::string("Content-Length: ") + length) == 400);
}

TEST_CASE("a malformed, incomplete or overlong head is an error") {
  for (const char* field : {"no colon", " folded: x", "a b: c", "a: b\nc", "a: \x01"})
    CHECK(error_status_with(field) == 400);
  CHECK(error_status_with("a: " + std::string(kRequestHeadMax, 'x')) == 400);
  for (const char* text : {"", "GET / HTTP/1.1\r\n", "GET /\r\n\r\n", "GET / / HTTP/1.1\r\n\r\n"})
    CHECK(parse_request_head(text).error_status == 400);
}
