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
constexpr UrlScheme kMailScheme = {"smtp", 587, 465};

// Accepts only characters that need no quoting in SMTP commands and headers.
bool is_mail_address(std::string_view text) {
  const std::size_t at = text.find('@');
  return at != std::string_view::npos && at > 0 && at + 1 < text.size() &&
         text.size() <= kMailboxSizeMax && is_alphanumeric_or(".-_+=%'", text.substr(0, at)) &&
         is_alphanumeric_or(".-", text.substr(at + 1));
}

void add_mail_errors(const AlertConfig& config, std::vector<Finding>& findings) {
  constexpr std::string_view kExpected = "expected a mail address such as mq@example.com";
  const std::vector<std::string> recipients = recipients_of(config);
  if (!config.from.empty() && !is_mail_address(config.from))
    add_error(findings, fmt::format("alert.from = '{}': {}", config.from, kExpected));
  if (const auto wrong = std::ranges::find_if_not(recipients, is_mail_address);
      wrong != recipients.end())
    add_error(findings, fmt::format("alert.to has '{}': {}", *wrong, kExpected));
  if (recipients.size() > kRecipientsMax)
    add_error(findings,
              fmt::format("alert.to has {} addresses: expected at most {}; use a mailing list",
                          recipients.size(), kRecipientsMax));
  if (config.smtp_password == kHiddenValue)
    add_error(findings, "alert.smtp_password has the text that stands for it: set the password");
  if (config.smtp.empty()) return;
  const auto server = parse_smtp_url(config.smtp);
  if (!server) {
    add_error(findings,
              "alert.smtp: expected smtp://HOST:PORT or smtps://HOST:PORT; a login belongs in "
              "alert.smtp_user and alert.smtp_password");
  } else if (config.from.empty() || recipients.empty()) {
    add_error(findings, "alert.smtp needs alert.from and alert.to: set them too");
  } else if (!config.smtp_user.empty() && !requires_tls(config, *server) &&
             !is_loopback(server->address.host)) {
    add_error(
        findings,
        "alert.smtp_tls = 'off' would send the password unencrypted: set it to auto, or clear "
        "alert.smtp_user");
  }
}

}  // namespace

std::optional<UrlServer> parse_web_url(std::string_view url) {
  const auto is_plain = [](char c) { return c > ' ' && c < '\x7F' && c != '\\'; };
  if (url.size() > kAlertUrlSizeMax || !std::ranges::all_of(url, is_plain)) return std::nullopt;
  UrlParts parts = split_url(url.substr(0, url.find('#')));
  if (const std::size_t at = parts.authority.find('@'); at != std::string_view::npos)
    parts.authority.remove_prefix(at + 1);
  return url_server(parts, kHttpScheme);
}

std::optional<UrlServer> parse_smtp_url(std::string_view url) {
  const UrlParts parts = split_url(url);
  if (!parts.path.empty() || !parts.query.empty()) return std::nullopt;
  return url_server(parts, kMailScheme);
}

std::vector<std::string> recipients_of(const AlertConfig& config) {
  return split_words(config.to, ", \t");
}

bool requires_tls(const AlertConfig& config, const UrlServer& mail_server) {
  return mail_server.tls || config.smtp_tls == "required" ||
         (config.smtp_tls == "auto" && !is_loopback(mail_server.address.host));
}

void check_alerts(const AlertConfig& config, std::vector<Finding>& findings) {
  for (const auto& [key, url] : {std::pair("alert.webhook", &config.webhook),
                                 std::pair("alert.heartbeat_url", &config.heartbeat_url)})
    if (!url->empty() && !parse_web_url(*url))
      add_error(
          findings,
          fmt::format("{}: expected a URL such as https://HOST/PATH, in ASCII and without spaces",
                      key));
  add_mail_errors(config, findings);
}

}  // namespace tandemq
