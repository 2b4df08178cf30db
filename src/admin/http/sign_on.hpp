// sign_on: decides whether to believe a proxy that names the user of the web console. The headers
// are those of oauth2-proxy. Each request is judged by itself, so there is no session to replicate,
// and none that outlives the proxy's. Pure; any thread.
#pragma once

#include "admin/http/console_callbacks.hpp"
#include "admin/http/incoming_request.hpp"
#include "config/config.hpp"

#include <string_view>

namespace tandemq {

// Returns a session for "sso/NAME" with the highest role of the person's groups. `secret` is from
// admin.sso_secret_file, and `address` is the TCP peer, such as "192.0.2.7:50123". The text of a
// refusal is a clause without a full stop. A refusal names the user only if the proxy is genuine.
ConsoleCallbacks::SessionResult check_sign_on(const Config& config, std::string_view secret,
                                              const SignOnHeaders& headers,
                                              std::string_view address);

}  // namespace tandemq
