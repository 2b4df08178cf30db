// AdminCall: a command of an operator and its result, for the audit trail. Plain values.
#pragma once

#include "base/json.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

// The process at the other end of the unix socket when it connected, by word of the kernel.
struct SocketPeer {
  std::uint32_t uid = 0;
  std::int32_t pid = 0;
};

struct AdminCall {
  Instant at;
  std::optional<SocketPeer> peer{};  // None: the kernel did not say, or it came by the console.
  std::string user{};                // Of a session of the web console,
  std::string console{};             // and from where: "192.0.2.7:50123".
  std::string command{};             // The command's name, or the path if it is unknown.
  Json arguments = Json::object();   // Without what may be a secret, see arguments_for_audit().
  std::string error{};               // A sentence; empty: it was done, or its stream has begun.
  std::uint64_t count = 0;     // Refused logins since the last reported one; 0 for other calls.
  std::string forwarded_by{};  // The standby on which the caller is; empty: this node.
};

// Contents of messages are not for an audit trail: of a text "payload" only its size stays.
Json arguments_for_audit(const Json& arguments);

}  // namespace tandemq
