#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::array<std::string_view, 3> kMailTlsModes = {"auto", "required", "off"};

constexpr ConfigOption kAlertOptions[] = {
    {"alert.webhook", [](Config& c) -> ConfigField { return &c.alert.webhook; }, secret_text(),
     kLive,
     "An http:// or https:// URL to which alerts are posted: that of Slack, Mattermost, Teams, "
     "Discord, Google Chat, Telegram, Gotify, ntfy or your own service. The URL determines the "
     "format. It is a secret, and is never shown. See docs/guides/alerts.md."},
    {"alert.heartbeat_url", [](Config& c) -> ConfigField { return &c.alert.heartbeat_url; },
     secret_text(), kLive,
     "A URL that the primary requests every minute while it serves clients. The service behind it "
     "raises the alarm when the requests stop, as they do when both machines fail. The URL is a "
     "secret, and is never shown."},
    {"alert.smtp", [](Config& c) -> ConfigField { return &c.alert.smtp; }, any(), kLive,
     "The mail server that relays alerts: smtp://HOST:PORT, or smtps://HOST:PORT if the connection "
     "begins with TLS. The default ports are 587 and 465. It needs alert.from and alert.to. If "
     "empty, no mail is sent."},
    {"alert.smtp_tls", [](Config& c) -> ConfigField { return &c.alert.smtp_tls; },
     words(kMailTlsModes), kLive,
     "Whether an smtp:// server must offer STARTTLS, with a valid certificate. With auto, STARTTLS "
     "is required unless the server is on a loopback address."},
    {"alert.smtp_user", [](Config& c) -> ConfigField { return &c.alert.smtp_user; }, any(), kLive,
     "The user name for the mail server. If empty, the broker does not log in."},
    {"alert.smtp_password", [](Config& c) -> ConfigField { return &c.alert.smtp_password; },
     secret_text(), kLive, "The password of alert.smtp_user. It is never shown."},
    {"alert.from", [](Config& c) -> ConfigField { return &c.alert.from; }, any(), kLive,
     "The mail address from which alerts are sent."},
    {"alert.to", [](Config& c) -> ConfigField { return &c.alert.to; }, any(), kLive,
     "The mail addresses that receive alerts: at most 20, separated by commas or spaces."},
    {"alert.ca", [](Config& c) -> ConfigField { return &c.alert.ca; }, any(), kLive,
     "A PEM file with additional CA certificates for the servers of alert.webhook, "
     "alert.heartbeat_url and alert.smtp. On RHEL they replace the CAs that the machine trusts. "
     "Each node needs this setting and the file."},
    {"alert.delay_s", [](Config& c) -> ConfigField { return &c.alert.delay; }, number(0, 86'400),
     kLive,
     "How long a problem must last before it raises an alert, in seconds. The default allows for "
     "the reboot of a standby. A problem that stops the service or endangers the data waits at "
     "most 15 seconds, and a failover does not wait."},
    {"alert.min_clients", [](Config& c) -> ConfigField { return &c.alert.min_clients; },
     number(0, 100), kLive,
     "The number of clients that must have the same problem, such as a wrong password or frequent "
     "reconnects, before it becomes an alert. With 0, such problems never raise an alert."},
};

}  // namespace

std::span<const ConfigOption> alert_options() {
  return kAlertOptions;
}

}  // namespace tandemq
