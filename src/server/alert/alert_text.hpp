// alert_text: formats alerts for people, as JSON and as a mail. Alerts quote client ids and
// topics, so each format escapes what would be markup in it. Pure functions; any thread.
#pragma once

#include "base/json.hpp"
#include "config/alerts/alert_config.hpp"
#include "server/alert/alert.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Returns a short line without control characters, such as "Failover: node b has taken over".
std::string title_of(const Alert& alert);
// Returns the cluster, the title of the most important alert, and the number of the others.
std::string title_of(const AlertMessage& message);

// Returns the fields of an alert: event, kind (for a problem), subject, title, finding, remedy, at.
Json to_json(const Alert& alert);

// Returns a paragraph for each of the first `shown_max` alerts, and a last one about the sender.
std::vector<std::string> paragraphs_of(const AlertMessage& message, std::size_t shown_max);
// Returns valid UTF-8 as the value of a header: as it is, or as encoded words (RFC 2047) with
// `separator` between them.
std::string header_text(std::string_view text, std::string_view separator);
// Returns a mail with its headers (RFC 5322), in ASCII and with CR LF at the end of each line.
// `config` must have passed check_alerts().
std::string mail_text(const AlertConfig& config, const AlertMessage& message);

}  // namespace tandemq
