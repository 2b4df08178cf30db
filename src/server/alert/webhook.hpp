// webhook: builds the request that posts a message to alert.webhook, in the format and within the
// size limit of the service that the URL belongs to. docs/guides/alerts.md lists the services.
// Pure; any thread.
#pragma once

#include "server/alert/alert.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct WebhookRequest {
  std::string body;
  std::vector<std::string> headers{"Content-Type: application/json"};  // Each is one ASCII line.
};

WebhookRequest webhook_request(std::string_view url, const AlertMessage& message);

}  // namespace tandemq
