#include "outbound/client_handshakes.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

// The example of RFC 6455 section 1.3.
constexpr const char* kKey = "dGhlIHNhbXBsZSBub25jZQ==";
const std::string kAccept = "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n";
const std::string kUpgrade = "upgrade: WebSocket\r\nConnection: Upgrade\r\n";
const std::string kMqtt = "Sec-WebSocket-Protocol: mqtt\r\n";

std::string head(const std::string& status, const std::string& fields = "") {
  return "HTTP/1.1 " + status + "\r\n" + fields + "\r\n";
}

bool fails_with(const Result<void>& checked, const char* text) {
  return !checked && checked.error().text.find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("a request to a proxy has the name of the server, and a login if there is one") {
  CHECK(proxy_request({"hub.example", 443}, "") ==
        "CONNECT hub.example:443 HTTP/1.1\r\nHost: hub.example:443\r\n\r\n");
  CHECK(proxy_request({"::1", 1883}, "a:b\r") ==
        "CONNECT [::1]:1883 HTTP/1.1\r\nHost: [::1]:1883\r\n"
        "Proxy-Authorization: Basic YTpiDQ==\r\n\r\n");
}

TEST_CASE("the refusal of a proxy is explained") {
  CHECK(check_proxy_response("HTTP/1.0 200 Connection established\r\n\r\n", false));
  CHECK(fails_with(check_proxy_response(head("407"), false), "407: it requires a login"));
  CHECK(fails_with(check_proxy_response(head("407"), true), "407: it refuses the login"));
  CHECK(fails_with(check_proxy_response(head("403"), true), "403: its rules forbid"));
  CHECK(fails_with(check_proxy_response(head("503"), true), "cannot resolve or reach"));
  CHECK(fails_with(check_proxy_response(head("405"), true), "allows CONNECT"));
  CHECK(fails_with(check_proxy_response("HTTP/1.1 200 OK\r\n", true), "no valid HTTP response"));
}

TEST_CASE("[MQTT-6.0.0-3] a bridge offers the subprotocol mqtt") {
  const std::string request = websocket_request({"hub.example", 443}, true, "/a", kKey);
  CHECK(request.starts_with("GET /a HTTP/1.1\r\nHost: hub.example\r\n"));
  CHECK(request.ends_with(kMqtt + "\r\n"));
  CHECK(websocket_request({"::1", 443}, false, "/", kKey)
            .starts_with("GET / HTTP/1.1\r\nHost: [::1]:443\r\n"));
}

TEST_CASE("only the response to our key that agrees on mqtt opens a WebSocket") {
  const auto check = [](const std::string& status, const std::string& fields = "") {
    return check_websocket_response(head(status, fields), kKey);
  };
  const std::string valid = kUpgrade + kAccept + kMqtt;
  CHECK(check("101 Switching Protocols", valid));
  CHECK(fails_with(check_websocket_response(head("101", valid), "another"), "wrong Upgrade or"));
  CHECK(fails_with(check("101", kUpgrade + kMqtt), "wrong Upgrade or"));
  CHECK(fails_with(check("101", kAccept + kMqtt), "wrong Upgrade or"));
  CHECK(fails_with(check("101", valid + kAccept), "wrong Upgrade or"));
  CHECK(fails_with(check("101", kUpgrade + kAccept), "subprotocol mqtt"));
  CHECK(fails_with(check("101", valid + "Sec-WebSocket-Extensions: x\r\n"), "extension"));
  CHECK(fails_with(check("200 OK", valid), "200: this is not a WebSocket"));
  CHECK(fails_with(check("301"), "redirects are not followed"));
  CHECK(fails_with(check("403"), "403: it denies access"));
  CHECK(fails_with(check("404"), "404: it has no WebSocket at this path"));
  CHECK(fails_with(check("502"), "the broker behind it"));
  CHECK(fails_with(check_websocket_response("", kKey), "no valid HTTP response"));
}

}  // namespace tandemq
