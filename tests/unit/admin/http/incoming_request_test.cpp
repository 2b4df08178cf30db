#include "admin/http/incoming_request.hpp"

#include <algorithm>
#include <string>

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

TEST_CASE("a request is the same however its bytes are divided, and ends with its body") {
  const std::string text = "POST /a HTTP/1.1\r\nContent-Length: 6\r\n\r\n\r\n\r\n{}surplus";
  for (std::size_t step = 1; step <= text.size(); ++step) {
    RequestReader reader;
    for (std::size_t at = 0; !reader.is_ready(); at += step)
      reader.add(text.substr(at, std::min(step, reader.room())));
    CHECK(reader.request().path == "/a");
    CHECK(reader.request().body == "\r\n\r\n{}");
    CHECK(reader.room() == 0);
  }
}

TEST_CASE("a request that is abandoned at any byte but the first is invalid") {
  const std::string text = "POST /a HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}";
  for (std::size_t size = 0; size < text.size(); ++size) {
    RequestReader reader;
    reader.add(text.substr(0, size));
    CHECK_FALSE(reader.is_ready());
    reader.abandon();
    CHECK(reader.request().error_status == (size == 0 ? 0 : 400));
  }
}

TEST_CASE("a folded field is refused, and so are chunks beside a length in either order") {
  for (const char* fields : {"a: b\r\n c", "a:\r\n\tc", "Content-Length: 1, 1"})
    CHECK(error_status_with(fields) == 400);
  CHECK(error_status_with("Transfer-Encoding: chunked\r\nContent-Length: 1") == 411);
  CHECK(error_status_with("Content-Length: 1\r\nTransfer-Encoding: chunked") == 411);
}
