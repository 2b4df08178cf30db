#include "server/alert/webhook.hpp"

#include "base/excerpt.hpp"
#include "base/text.hpp"
#include "server/alert/alert_text.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <fnmatch.h>

namespace tandemq {
namespace {

constexpr std::size_t kChatAlertsMax = 10;
// These limits are in bytes, and so also hold for a service that counts characters.
constexpr std::size_t kDiscordTextMax = 2'000;
constexpr std::size_t kChatTextMax = 4'000;    // Slack, Telegram and ntfy take about this much.
constexpr std::size_t kSmallJsonMax = 24'000;  // Teams takes 28 kB, and ntfy 32 kB.

enum class WebhookFormat : std::uint8_t { full, teams, discord, text, gotify, ntfy, maybe_ntfy };

struct WebhookPattern {
  const char* host;    // A shell pattern in lower case.
  const char* target;  // The same for the path and the query.
  WebhookFormat format;
};

// The first match applies. Most patterns ignore the host, because of proxies and self-hosting.
constexpr WebhookPattern kWebhookPatterns[] = {
    {"*.logic.azure.com", "*", WebhookFormat::teams},
    {"*.api.powerplatform.com", "*", WebhookFormat::teams},
    {"*.webhook.office.com", "*", WebhookFormat::teams},
    {"*", "*/api/webhooks/[0-9]*/?*", WebhookFormat::discord},
    {"*discord*", "/api/*webhooks/*", WebhookFormat::discord},
    {"*", "*/bot*/sendmessage[?]*", WebhookFormat::text},   // Telegram.
    {"*", "*/v1/spaces/*/messages*", WebhookFormat::text},  // Google Chat.
    {"*", "*/message[?]*token=*", WebhookFormat::gotify},
    {"*", "*[?&]tpl=*", WebhookFormat::full},  // The operator has a template for ntfy.
    {"*", "*[?&]template=*", WebhookFormat::full},
    {"*ntfy*", "*", WebhookFormat::ntfy},
    {"*", "/ntfy/*", WebhookFormat::ntfy}};

WebhookFormat webhook_format_of(std::string_view url) {
  const std::string host = to_lower(parse_web_url(url).value_or(UrlServer()).address.host);
  const std::size_t path_at = std::min(url.find('/', url.find("//") + 2), url.size());
  const std::string target = to_lower(url.substr(path_at));
  for (const WebhookPattern& pattern : kWebhookPatterns)
    if (::fnmatch(pattern.host, host.c_str(), 0) == 0 &&
        ::fnmatch(pattern.target, target.c_str(), 0) == 0)
      return pattern.format;
  const std::string path = target.substr(0, target.find('?'));
  const bool may_be_topic = path.size() > 1 && is_alphanumeric_or("-_", path.substr(1));
  return may_be_topic ? WebhookFormat::maybe_ntfy : WebhookFormat::full;
}

enum class ChatMarkup : std::uint8_t { none, markdown, entities };

// Disarms mentions and links with a label: <!channel> and <URL|label> in Slack and Google Chat,
// @channel and [label](URL) in Markdown.
std::string disarm_markup(const std::string& text, ChatMarkup markup) {
  constexpr std::string_view kZeroWidthSpace = "\xE2\x80\x8B";
  if (markup == ChatMarkup::none) return text;
  std::string escaped;
  for (const char c : text) {
    if (markup == ChatMarkup::entities && (c == '&' || c == '<' || c == '>')) {
      escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : "&gt;";
      continue;
    }
    escaped += c;
    if (c == '@' || c == ']' || c == '<') escaped += kZeroWidthSpace;
  }
  return escaped;
}

// Returns as many whole alerts as fit. A text that lacks some begins with the message's title,
// which names the most important alert.
std::string chat_text(const AlertMessage& message, ChatMarkup markup,
                      std::size_t bytes_max = kChatTextMax) {
  std::string text;
  for (std::size_t shown = kChatAlertsMax; shown > 0; --shown) {
    const std::string heading = shown < message.alerts.size() ? title_of(message) + "\n\n" : "";
    text = disarm_markup(heading + join(paragraphs_of(message, shown), "\n\n"), markup);
    if (text.size() <= bytes_max) break;
  }
  return excerpt(text, bytes_max);
}

// Returns tandemq's own format with the `extra` fields, and as many alerts as fit in `bytes_max`.
std::string full_webhook_body(const AlertMessage& message, const Json& extra,
                              std::size_t bytes_max) {
  Json body{{"text", chat_text(message, ChatMarkup::entities)},
            {"title", title_of(message)},
            {"id", message.id},
            {"cluster", message.cluster},
            {"node", message.node},
            {"at", message.at.ms}};
  body.update(extra);
  std::size_t bytes = json_text(body).size();
  Json alerts = Json::array();
  for (const Alert& alert : message.alerts) {
    Json fields = to_json(alert);
    bytes += json_text(fields).size();
    if (bytes <= bytes_max) alerts.push_back(std::move(fields));
  }
  body["omitted"] = message.omitted + message.alerts.size() - alerts.size();
  body["alerts"] = std::move(alerts);
  return json_text(body);
}

// The workflows of Teams ignore `text`, and show only an Adaptive Card.
Json teams_fields(const std::string& text) {
  const Json block{{"type", "TextBlock"}, {"text", text}, {"wrap", true}};
  const Json card{{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", Json::array({block})}};
  const Json attachment{{"contentType", "application/vnd.microsoft.card.adaptive"},
                        {"content", card}};
  return Json{{"type", "message"}, {"attachments", Json::array({attachment})}};
}

bool is_bad_news(const Alert& alert) {
  return alert.event != Alert::Event::resolved && alert.event != Alert::Event::whole;
}

}  // namespace

WebhookRequest webhook_request(std::string_view url, const AlertMessage& message) {
  const bool is_urgent = std::ranges::any_of(message.alerts, is_bad_news);
  const std::string ntfy_priority = is_urgent ? "X-Priority: 4" : "X-Priority: 3";
  switch (webhook_format_of(url)) {
    case WebhookFormat::teams:
      return {full_webhook_body(message, teams_fields(chat_text(message, ChatMarkup::entities)),
                                kSmallJsonMax)};
    case WebhookFormat::discord: {
      const bool imitates_slack = url.substr(0, url.find('?')).ends_with("/slack");
      Json body = Json::object();
      body[imitates_slack ? "text" : "content"] =
          chat_text(message, ChatMarkup::markdown, kDiscordTextMax);
      body["allowed_mentions"]["parse"] = Json::array();
      return {json_text(body)};
    }
    case WebhookFormat::text:  // Google Chat refuses a field that it does not know.
      return {json_text(Json{{"text", chat_text(message, ChatMarkup::markdown)}})};
    case WebhookFormat::gotify:  // Gotify refuses an `id` that is not a number.
      return {json_text(Json{{"title", title_of(message)},
                             {"message", chat_text(message, ChatMarkup::none)},
                             {"priority", is_urgent ? 8 : 4}})};
    case WebhookFormat::ntfy:
      return {chat_text(message, ChatMarkup::none),
              {"Content-Type: text/plain; charset=utf-8", ntfy_priority,
               "X-Title: " + header_text(title_of(message), " ")}};
    case WebhookFormat::maybe_ntfy:  // ntfy picks two fields, and others ignore these headers.
      return {full_webhook_body(message, Json{{"message", chat_text(message, ChatMarkup::none)}},
                                kSmallJsonMax),
              {"Content-Type: application/json", ntfy_priority, "X-Template: yes",
               "X-Title: {{.title}}", "X-Message: {{.message}}"}};
    case WebhookFormat::full:
      break;
  }
  return {full_webhook_body(message, Json::object(), SIZE_MAX)};
}

}  // namespace tandemq
