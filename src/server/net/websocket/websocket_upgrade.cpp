#include "server/net/websocket/websocket_upgrade.hpp"

#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "outbound/http_message.hpp"
#include "outbound/websocket_wire.hpp"

#include <algorithm>
#include <optional>

namespace tandemq {
namespace {

constexpr ByteView kEndOfHead = "\r\n\r\n";

UpgradeResponse refuse(std::string_view status, std::string_view reason,
                       std::string_view more = {}) {
  UpgradeResponse response;
  response.reason = fmt::format("{}, {}", status.substr(0, 3), reason);
  response.bytes = fmt::format(
      "HTTP/1.1 {}\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: "
      "{}\r\n{}\r\n{}\n",
      status, reason.size() + 1, more, reason);
  return response;
}

UpgradeResponse refuse_form(std::string_view reason) {
  return refuse("400 Bad Request", reason);
}

// The relevant fields of a request. `has_duplicate` is set if a field that must be unique repeats.
struct UpgradeRequest {
  std::optional<ByteView> host, key, key_version, origin;
  bool upgrades = false;    // Whether Upgrade lists "websocket".
  bool is_upgrade = false;  // Whether Connection lists "Upgrade".
  bool has_body = false;
  bool forwarded = false;
  bool has_duplicate = false;
  ByteView protocol;  // The first offered subprotocol that we support, or empty.
};

void parse_field(ByteView name, ByteView value, UpgradeRequest& request) {
  const auto once = [&](std::optional<ByteView>& field) {
    request.has_duplicate = request.has_duplicate || field.has_value();
    field = value;
  };
  const auto if_listed = [&](ByteView wanted, bool& found) {
    for (const ByteView word : split(value, ','))
      found = found || equals_ignoring_case(trim(word, kBlanks), wanted);
  };
  const auto is = [name](ByteView wanted) { return equals_ignoring_case(name, wanted); };
  if (is("Host")) return once(request.host);
  if (is("Sec-WebSocket-Key")) return once(request.key);
  if (is("Sec-WebSocket-Version")) return once(request.key_version);
  if (is("Origin")) return once(request.origin);
  if (is("Upgrade")) return if_listed("websocket", request.upgrades);
  if (is("Connection")) return if_listed("upgrade", request.is_upgrade);
  if (is("Forwarded") || is("X-Forwarded-For")) request.forwarded = true;
  if (is("Transfer-Encoding")) request.has_body = true;
  if (is("Content-Length")) request.has_body = request.has_body || value != "0";
  if (!is("Sec-WebSocket-Protocol")) return;
  for (const ByteView item : split(value, ',')) {
    const ByteView word = trim(item, kBlanks);
    // Subprotocol names are case-sensitive.
    if (request.protocol.empty() && (word == "mqtt" || word == "mqttv3.1")) request.protocol = word;
  }
}

bool is_allowed(ByteView origin, const std::vector<std::string>& origins) {
  return origins.empty() || std::any_of(origins.begin(), origins.end(), [&](ByteView one) {
           return one == "*" || equals_ignoring_case(one, origin);
         });
}

// Returns the host without the port.
ByteView authority_host(ByteView authority) {
  const std::size_t end = authority.starts_with('[') ? authority.find(']') : 0;
  return authority.substr(0, authority.find(':', std::min(end, authority.size())));
}

// Returns whether a page comes from the broker's host. Ports are ignored, because the page came
// from a web server. On a loopback address, a name other than localhost may belong to any web site
// whose owner points it here (DNS rebinding).
bool is_of_host(ByteView origin, ByteView host, bool is_local) {
  const std::size_t scheme = origin.find("://");
  if (scheme == ByteView::npos) return false;  // The origin is "null", or a file.
  const ByteView page = authority_host(origin.substr(scheme + 3));
  const bool is_number = page.starts_with('[') || parse_ip_address(page).has_value();
  return equals_ignoring_case(page, authority_host(host)) &&
         (!is_local || is_number || equals_ignoring_case(page, "localhost"));
}

}  // namespace

std::size_t upgrade_size(ByteView received, std::size_t seen) {
  const std::size_t end = received.find(kEndOfHead, seen < 3 ? 0 : seen - 3);
  return end == ByteView::npos ? 0 : end + kEndOfHead.size();
}

bool may_become_upgrade(ByteView received) {
  return is_http_text(received);
}

UpgradeResponse respond_to_upgrade(ByteView text, const ListenerWebSocket& rules, bool is_local) {
  std::size_t lines = 0;
  for (std::size_t at = 0; (at = text.find('\n', at)) != ByteView::npos; ++at) ++lines;
  if (text.size() > kUpgradeSizeMax || lines > kUpgradeLinesMax + 1)
    return refuse_oversized_upgrade();
  const auto head = split_request_head(text);
  if (!head) return refuse_malformed_upgrade();
  UpgradeRequest request;
  for (const auto& [name, value] : head->fields) parse_field(name, value, request);
  if (head->version != "HTTP/1.1") return refuse_form("this port needs HTTP/1.1");
  if (request.has_duplicate) return refuse_form("a header field is repeated");
  if (head->method != "GET")
    return refuse("405 Method Not Allowed", "a WebSocket upgrade must use GET", "Allow: GET\r\n");
  if (request.has_body) return refuse_form("the request has a body");
  if (!request.host) return refuse_form("the Host header is missing");
  if (!head->target.starts_with('/')) return refuse_form("the target is not a path");
  const ByteView path = head->target.substr(0, head->target.find('?'));
  const bool is_default = rules.path.empty() && (path == "/" || path == "/mqtt");
  if (rules.path != "/*" && path != rules.path && !is_default)
    return refuse("404 Not Found", "MQTT over WebSocket is served under " +
                                       (rules.path.empty() ? "/ and /mqtt" : rules.path));
  constexpr std::string_view kWanted = "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n";
  if (!request.upgrades || !request.is_upgrade)
    return refuse("426 Upgrade Required", "this port accepts only WebSocket", kWanted);
  if (request.key_version != ByteView("13"))
    return refuse("426 Upgrade Required", "the WebSocket version must be 13", kWanted);
  const auto nonce = request.key ? decode_base64(*request.key) : std::nullopt;
  if (!nonce || nonce->size() != kWebSocketKeyBytes)
    return refuse_form("Sec-WebSocket-Key is not 16 bytes in Base64");
  // Browsers always send Origin. Other clients could forge it anyway.
  if (request.origin && !is_allowed(*request.origin, rules.origins))
    return refuse("403 Forbidden", "pages of this Origin may not connect");
  if (request.protocol.empty())  // [MQTT-6.0.0-3]
    return refuse_form("Sec-WebSocket-Protocol does not offer mqtt");
  UpgradeResponse response;
  response.accepted = true;
  response.forwarded = request.forwarded;
  response.foreign_page = request.origin && rules.origins.empty() &&
                          !is_of_host(*request.origin, *request.host, is_local);
  response.bytes = fmt::format(
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      "Sec-WebSocket-Accept: {}\r\nSec-WebSocket-Protocol: {}\r\n\r\n",  // [MQTT-6.0.0-4]
      websocket_accept(*request.key), request.protocol);
  return response;
}

UpgradeResponse refuse_malformed_upgrade() {
  return refuse_form("this is not an HTTP/1.1 request");
}

UpgradeResponse refuse_oversized_upgrade() {
  return refuse("431 Request Header Fields Too Large", "the request is too large");
}

UpgradeResponse refuse_late_upgrade() {
  return refuse("408 Request Timeout", "the request took longer than limits.connect_timeout_ms");
}

}  // namespace tandemq
