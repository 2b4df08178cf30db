#include "server/alert/alert_text.hpp"

#include "base/base64.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kNameInTitleMax = 60;    // Bytes.
constexpr std::size_t kEncodedWordBytes = 39;  // A line with encoded words may have 76 characters.
constexpr std::size_t kBase64LineBytes = 57;

std::string short_name(std::string_view name) {
  return excerpt(sanitize(name), kNameInTitleMax);
}

// Formats a time as in RFC 5322: "21 Nov 2026 10:00:00 +0000".
std::string mail_date(Instant at) {
  constexpr std::array<std::string_view, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                        "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::vector<std::string> parts = split_words(format_time(at), "- Z");
  const std::size_t month = parse_number<std::size_t>(parts.at(1)).value_or(1);
  return fmt::format("{} {} {} {} +0000", parts.at(2), kMonths.at(month - 1), parts.at(0),
                     parts.at(3));
}

}  // namespace

std::string title_of(const Alert& alert) {
  const std::string subject = short_name(alert.subject);
  std::string kind = alert.kind;
  std::ranges::replace(kind, '_', ' ');
  switch (alert.event) {
    case Alert::Event::failover:
      return fmt::format("Failover: node {} has taken over", subject);
    case Alert::Event::outage:
      return fmt::format("Outage: node {} serves clients again", subject);
    case Alert::Event::whole:
      return "The pair is whole again";
    case Alert::Event::problem:
      return fmt::format("Problem: {}: {}", kind, subject);
    case Alert::Event::resolved:
      return fmt::format("Resolved: {}: {}", kind, subject);
    case Alert::Event::test:
      break;
  }
  return fmt::format("Test alert from node {}", subject);
}

std::string title_of(const AlertMessage& message) {
  const auto rank = [](const Alert& one) {
    return one.event == Alert::Event::failover ? 0 : one.event == Alert::Event::problem ? 1 : 2;
  };
  const Alert& first = *std::ranges::min_element(message.alerts, {}, rank);
  const std::uint64_t others = message.alerts.size() - 1 + message.omitted;
  return fmt::format("[{}] {}{}", short_name(message.cluster), title_of(first),
                     others == 0 ? "" : fmt::format(" (and {} more)", others));
}

Json to_json(const Alert& alert) {
  Json json{{"event", kAlertEventNames.at(static_cast<std::size_t>(alert.event))}};
  if (!alert.kind.empty()) json["kind"] = alert.kind;
  json.update(Json{{"subject", alert.subject},
                   {"title", title_of(alert)},
                   {"finding", alert.finding},
                   {"remedy", alert.remedy},
                   {"at", alert.at.ms}});
  return json;
}

std::vector<std::string> paragraphs_of(const AlertMessage& message, std::size_t shown_max) {
  std::vector<std::string> paragraphs;
  std::uint64_t omitted = message.omitted;
  for (const Alert& one : message.alerts) {
    // A failover is never left out.
    if (paragraphs.size() >= shown_max && !one.kind.empty()) {
      ++omitted;
      continue;
    }
    std::string text = fmt::format("{} ({})\n{}{}", title_of(one), format_time(one.at),
                                   one.event == Alert::Event::resolved ? "The problem was: " : "",
                                   sanitize(one.finding));
    if (!one.remedy.empty()) text += "\n" + sanitize(one.remedy);
    paragraphs.push_back(std::move(text));
  }
  if (omitted > 0)
    paragraphs.push_back(fmt::format("And {} more: see 'tandemqctl problems --all'.", omitted));
  paragraphs.push_back(fmt::format("Sent by node {} of the MQTT broker '{}'.", message.node,
                                   short_name(message.cluster)));
  return paragraphs;
}

std::string header_text(std::string_view text, std::string_view separator) {
  const auto is_plain = [](char c) { return c >= ' ' && c < '\x7F'; };
  if (std::ranges::all_of(text, is_plain) && text.find("=?") == std::string_view::npos)
    return std::string(text);
  std::string words;
  while (!text.empty()) {
    std::size_t size = std::min(text.size(), kEncodedWordBytes);
    while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) --size;
    append_item(words, fmt::format("=?UTF-8?B?{}?=", encode_base64(text.substr(0, size))),
                separator);
    text.remove_prefix(size);
  }
  return words;
}

std::string mail_text(const AlertConfig& config, const AlertMessage& message) {
  std::string mail = fmt::format(
      "Date: {}\r\nFrom: tandemq <{}>\r\nTo: {}\r\nSubject: {}\r\nMessage-ID: <{}{}>\r\n"
      "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
      "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n",
      mail_date(message.at), config.from, join(recipients_of(config), ",\r\n "),
      header_text(title_of(message), "\r\n "), message.id,
      config.from.substr(config.from.find('@')));
  const std::string text = join(paragraphs_of(message, SIZE_MAX), "\n\n");
  std::string body;
  for (const std::string_view line : split_lines(text)) body.append(line).append("\r\n");
  for (std::size_t at = 0; at < body.size(); at += kBase64LineBytes)
    mail += encode_base64(std::string_view(body).substr(at, kBase64LineBytes)) + "\r\n";
  return mail;
}

}  // namespace tandemq
