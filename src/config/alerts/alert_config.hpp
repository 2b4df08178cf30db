// The settings alert.*: where alerts go, and when a problem becomes one. Plain values and pure
// functions; any thread.
#pragma once

#include "base/time.hpp"
#include "config/finding.hpp"
#include "config/url.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct AlertConfig {
  std::string webhook;            // A secret URL; empty if there is no webhook.
  std::string heartbeat_url;      // A secret URL; empty if there is no heartbeat.
  std::string smtp;               // smtp://HOST:PORT or smtps://HOST:PORT; empty: no mail.
  std::string smtp_tls = "auto";  // auto | required | off
  std::string smtp_user;          // Empty if the mail server needs no login.
  std::string smtp_password;
  std::string from;
  std::string to;  // See recipients_of().
  std::string ca;  // The path of a PEM file, or empty for the CAs that this machine trusts.
  Seconds delay = 5min;
  std::uint32_t min_clients = 5;

  bool operator==(const AlertConfig&) const = default;
};

// Returns the server of an http:// or https:// URL, or nothing if the URL is not valid.
std::optional<UrlServer> parse_web_url(std::string_view url);
// Returns the server of "smtp://HOST:PORT" or "smtps://HOST:PORT", or nothing for any other text.
// The port defaults to 587 or 465.
std::optional<UrlServer> parse_smtp_url(std::string_view url);

// Returns the addresses in alert.to, which commas or spaces separate.
std::vector<std::string> recipients_of(const AlertConfig& config);
// Returns whether mail is sent only over TLS.
bool requires_tls(const AlertConfig& config, const UrlServer& mail_server);

// Appends an error for each invalid setting. No error quotes a URL or the password.
void check_alerts(const AlertConfig& config, std::vector<Finding>& findings);

}  // namespace tandemq
