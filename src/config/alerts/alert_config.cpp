#include "config/alerts/alert_config.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/options/options.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kAlertUrlSizeMax = 4'096;
constexpr std::size_t kMailboxSizeMax = 254;  // RFC 5321 section 4.5.3.1.
constexpr std::size_t kRecipientsMax = 20;

struct AlertScheme {
  std::string_view name;  // The scheme without TLS. The one with TLS has an "s" at the end.
  std::uint16_t port;
  std::uint16_t tls_port;
};
constexpr AlertScheme kWebScheme = {"http", 80, 443};
constexpr AlertScheme kMailScheme = {"smtp", 587, 465};

// Removes "SCHEME://" from `url`, and returns a server that has only the default port.
std::optional<AlertServer> take_alert_scheme(std::string_view& url, const AlertScheme& scheme) {
  for (const bool tls : {false, true}) {
    const std::string prefix = fmt::format("{}{}://", scheme.name, tls ? "s" : "");
    if (!url.starts_with(prefix)) continue;
    url.remove_prefix(prefix.size());
    return AlertServer{tls, {{}, tls ? scheme.tls_port : scheme.port}};
  }
  return std::nullopt;
}

std::optional<AlertServer> with_alert_host(AlertServer server, std::string_view host_port) {
  if (!read_host_port(host_port, server.address).empty() || server.address.port == 0)
    return std::nullopt;
  return server;
}

// Accepts only characters that need no quoting in SMTP commands and headers.
bool is_mail_address(std::string_view text) {
  const std::size_t at = text.find('@');
  return at != std::string_view::npos && at > 0 && at + 1 < text.size() &&
         text.size() <= kMailboxSizeMax && is_alphanumeric_or(".-_+=%'", text.substr(0, at)) &&
         is_alphanumeric_or(".-", text.substr(at + 1));
}

void add_mail_errors(const AlertConfig& config, std::vector<std::string>& errors) {
  constexpr std::string_view kExpected = "expected a mail address such as mq@example.com";
  const std::vector<std::string> recipients = recipients_of(config);
  if (!config.from.empty() && !is_mail_address(config.from))
    errors.push_back(fmt::format("alert.from = '{}': {}", config.from, kExpected));
  if (const auto wrong = std::ranges::find_if_not(recipients, is_mail_address);
      wrong != recipients.end())
    errors.push_back(fmt::format("alert.to has '{}': {}", *wrong, kExpected));
  if (recipients.size() > kRecipientsMax)
    errors.push_back(
        fmt::format("alert.to has {} addresses: expected at most {}; use a mailing list",
                    recipients.size(), kRecipientsMax));
  if (config.smtp_password == kHiddenValue)
    errors.emplace_back("alert.smtp_password has the text that stands for it: set the password");
  if (config.smtp.empty()) return;
  const auto server = parse_smtp_url(config.smtp);
  if (!server) {
    errors.emplace_back(
        "alert.smtp: expected smtp://HOST:PORT or smtps://HOST:PORT; a login belongs in "
        "alert.smtp_user and alert.smtp_password");
  } else if (config.from.empty() || recipients.empty()) {
    errors.emplace_back("alert.smtp needs alert.from and alert.to: set them too");
  } else if (!config.smtp_user.empty() && !requires_tls(config, *server) &&
             !is_loopback(server->address.host)) {
    errors.emplace_back(
        "alert.smtp_tls = 'off' would send the password unencrypted: set it to auto, or clear "
        "alert.smtp_user");
  }
}

}  // namespace

std::optional<AlertServer> parse_web_url(std::string_view url) {
  const auto is_plain = [](char c) { return c > ' ' && c < '\x7F' && c != '\\'; };
  if (url.size() > kAlertUrlSizeMax || !std::ranges::all_of(url, is_plain)) return std::nullopt;
  const auto server = take_alert_scheme(url, kWebScheme);
  if (!server) return std::nullopt;
  std::string_view authority = url.substr(0, url.find_first_of("/?#"));
  if (const std::size_t at = authority.find('@'); at != std::string_view::npos)
    authority.remove_prefix(at + 1);
  return with_alert_host(*server, authority);
}

std::optional<AlertServer> parse_smtp_url(std::string_view url) {
  const auto server = take_alert_scheme(url, kMailScheme);
  return server ? with_alert_host(*server, url) : std::nullopt;
}

std::vector<std::string> recipients_of(const AlertConfig& config) {
  return split_words(config.to, ", \t");
}

bool requires_tls(const AlertConfig& config, const AlertServer& mail_server) {
  return mail_server.tls || config.smtp_tls == "required" ||
         (config.smtp_tls == "auto" && !is_loopback(mail_server.address.host));
}

void check_alerts(const AlertConfig& config, std::vector<Finding>& findings) {
  std::vector<std::string> errors;
  for (const auto& [key, url] : {std::pair("alert.webhook", &config.webhook),
                                 std::pair("alert.heartbeat_url", &config.heartbeat_url)})
    if (!url->empty() && !parse_web_url(*url))
      errors.push_back(fmt::format(
          "{}: expected a URL such as https://HOST/PATH, in ASCII and without spaces", key));
  add_mail_errors(config, errors);
  for (std::string& text : errors) findings.push_back({Finding::Severity::error, std::move(text)});
}

}  // namespace tandemq
