// alert_delivery: makes one attempt to deliver a message, with the system's libcurl.
//
// The function blocks, and is for any thread but the core's.
#pragma once

#include "base/time.hpp"
#include "config/alerts/alert_config.hpp"
#include "server/alert/alert.hpp"

#include <string>

namespace tandemq {

inline constexpr Milliseconds kAlertTimeout = 20s;

struct AlertOutcome {
  bool is_delivered = false;
  // The reason for a failure, without a secret. A mail that only some of its recipients have
  // refused is delivered, and has an error too.
  std::string error{};
  bool is_refused = false;  // Whether the server has responded with a permanent error.
};

// Sends the message on a channel that `config` sets. A heartbeat has no content. Gives up after
// kAlertTimeout, except that a name server that hangs can block it for longer.
AlertOutcome deliver_alert(AlertChannel channel, const AlertConfig& config,
                           const AlertMessage& message);

}  // namespace tandemq
