#include "cli/status_screen.hpp"

#include "admin/commands/table.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace tandemq {
namespace {

constexpr std::size_t kTitleColumns = 13;
constexpr std::size_t kLinesMax = 23;  // One is left for the prompt.
constexpr std::size_t kLastLines = 2;
constexpr std::size_t kProblemIndent = 2;

std::uint64_t number_at(const Json& status, const char* pointer) {
  return status.value(Json::json_pointer(pointer), std::uint64_t{0});
}

std::string text_at(const Json& status, const char* pointer) {
  return sanitize(status.value(Json::json_pointer(pointer), std::string()));
}

void add(std::string& list, const std::string& text) {
  if (!text.empty()) append_item(list, text);
}

// Appends an item such as "3 subscriptions", unless the count is zero.
void add_count(std::string& list, std::uint64_t count, std::string_view one,
               std::string_view many) {
  if (count > 0) add(list, fmt::format("{} {}", format_count(count), count == 1 ? one : many));
}

class Lines {
 public:
  explicit Lines(const Screen& screen) : screen_(screen) {}

  void add(std::string_view title, const std::string& value, std::string_view colour = {}) {
    if (value.empty()) return;
    std::string line = std::string(title) + ":";
    line.resize(kTitleColumns, ' ');
    const std::string text = wrap(value, screen_.columns, kTitleColumns);
    const bool coloured = screen_.colours && !colour.empty();
    put(line + (coloured ? std::string(colour) + text + std::string(kPlainText) : text));
  }
  void put(const std::string& text) {
    count_ += 1 + static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
    text_ += text + "\n";
  }
  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  const Screen& screen_;
  std::string text_;
  std::size_t count_ = 0;
};

std::string role_of(const Json& status) {
  std::string text = text_at(status, "/role");
  const bool serves = text == "primary" && text_at(status, "/failover/unreachable").empty();
  text += serves ? ", serves clients" : ", serves no clients";
  const std::string state = text_at(status, "/failover/role");
  if (state == "solo") text += ", alone";
  if (!state.empty() && state != "solo" && state != "paired" && state != "insync")
    text += fmt::format(" ({})", state);
  return text;
}

std::string peer_of(const Json& status) {
  if (!status.contains("peer")) return {};
  std::string text = text_at(status, "/peer/node");
  const std::string address = text_at(status, "/peer/address");
  text = text.empty() ? address : fmt::format("{} at {}", text, address);
  if (!status["peer"].value("connected", false)) return text + ", not connected";
  text += ", " + text_at(status, "/peer/role");
  return text + (status["peer"].value("in_sync", false) ? ", in sync" : ", not in sync yet");
}

// Returns, for example, "2026-12-03 04:12:07Z, no service for 0.18 s; 9 of 9 clients back".
std::string takeover_of(const Json& status) {
  const Json::json_pointer takeover("/failover/last_takeover");
  if (!status.contains(takeover)) return {};
  const Json& last = status[takeover];
  std::string text = show_value(last, {"at", "", CommandColumn::Show::time}, Instant{});
  if (last.contains("text")) append_item(text, text_of(last, "text"));
  return text;
}

// Returns, for example, "b takes over if this node fails. If b fails, this node goes on alone".
std::string failover_text(const Json& status) {
  const std::string forecast = text_at(status, "/failover/if_peer_dies");
  if (!status.contains("peer") || forecast.empty()) return forecast;
  const Json& peer = status["peer"];
  std::string other = text_at(status, "/peer/node");
  if (other.empty()) other = "the other node";
  const std::string then = fmt::format("f {} fails, this node {}", other, forecast);
  if (text_at(status, "/role") != "primary") return "I" + then;
  if (!peer.value("connected", false)) return other + " cannot take over now";
  const std::string verdict = text_at(status, "/failover/verdict/state");
  const bool manual = verdict == "manual";
  const bool ready = manual || verdict == "ready";
  const char* const readiness = !ready   ? "cannot take over now"
                                : manual ? "takes over after 'tandemqctl promote'"
                                         : "takes over if this node fails";
  constexpr const char* kNoVip =
      "; clients need the addresses of both nodes, because vip.address is not set";
  return fmt::format("{} {}{}. I{}", other, readiness,
                     ready && !status.contains("vip") && !status.contains("relay") ? kNoVip : "",
                     then);
}

// Returns, for example, "far, 12 records (3 s) behind".
std::string followers_of(const Json& status) {
  std::string text;
  for (const Json& one : status.value("followers", Json::array())) {
    std::string lag = format_count(one.value("lag_records", std::uint64_t{0})) + " records";
    const Milliseconds lag_time(one.value("lag_ms", std::int64_t{0}));
    if (lag_time > 0ms) lag += fmt::format(" ({})", format_duration(lag_time));
    add(text, sanitize(one.value("node", "")) +
                  (one.contains("promoted_in_term") ? " is also a primary"
                   : one.value("connected", false)  ? fmt::format(", {} behind", lag)
                                                    : fmt::format(" is away, {} behind", lag)));
  }
  return text;
}

// Returns whether this node is a follower that has been promoted.
bool was_promoted(const Json& status) {
  return status.contains("other_site") && !status["other_site"].value("followed", false);
}

// Returns the problems of the node itself. The rows of `problems` cover the rest.
std::string node_problems_of(const Json& status) {
  std::string text;
  const std::string verdict = text_at(status, "/failover/verdict/state");
  if (status.contains(Json::json_pointer("/other_site/other_primary"))) {
    add(text, "the other site also has a primary");
  } else if (was_promoted(status)) {
    // The site that it used to follow is expected to be unreachable.
  } else if (status.contains("peer") && !status["peer"].value("connected", false)) {
    add(text, "the other node is not connected");
  } else if (verdict == "absent" || verdict == "behind" || verdict == "blocked") {
    add(text, "the standby could not take over: " + text_at(status, "/failover/verdict/reason"));
  }
  add(text, text_at(status, "/failover/waiting_for"));
  if (!text_at(status, "/failover/unreachable").empty())
    add(text, "clients cannot reach the primary");
  if (text_at(status, "/role") == "primary") add(text, text_at(status, "/vip/problem"));
  if (status.contains("disk_stalled_ms")) add(text, "its disk is stalled");
  add(text, text_at(status, "/witness/problem"));
  if (status.contains("store_damage")) add(text, "stored data are damaged");
  const std::string pressure = text_at(status, "/memory/pressure");
  if (!pressure.empty() && pressure != "none") add(text, "memory is short");
  return text;
}

void add_counts(Lines& lines, const Json& status) {
  std::string clients;
  if (status.contains("connections")) {
    const std::uint64_t connected = number_at(status, "/connections");
    const std::uint64_t sessions = number_at(status, "/sessions");
    const std::uint64_t most = number_at(status, "/connections_max");
    clients = format_count(connected) + " connected";
    if (most > 0) clients += " of at most " + format_count(most);
    if (sessions > connected) add(clients, format_count(sessions - connected) + " away");
    add_count(clients, number_at(status, "/subscriptions"), "subscription", "subscriptions");
    add_count(clients, number_at(status, "/refused"), "refused", "refused");
  }
  lines.add("clients", clients);
  const auto sum = [&](const std::string& way) {
    return number_at(status, (way + "/qos0").c_str()) + number_at(status, (way + "/qos1").c_str()) +
           number_at(status, (way + "/qos2").c_str());
  };
  std::string messages;
  add_count(messages, sum("/received"), "received", "received");
  add_count(messages, sum("/sent"), "sent", "sent");
  add_count(messages, number_at(status, "/dropped/total"), "dropped", "dropped");
  if (!messages.empty()) messages += " since the start";
  lines.add("messages", messages);
  std::string waiting;
  add_count(waiting, number_at(status, "/queued"), "message waits", "messages wait");
  add_count(waiting, number_at(status, "/publishers_blocked"), "publisher is blocked",
            "publishers are blocked");
  add_count(waiting, number_at(status, "/queues/at_95"), "queue is full", "queues are full");
  lines.add("queues", waiting);
}

}  // namespace

std::string status_screen(const Json& status, const std::vector<Json>& problems,
                          const Screen& screen) {
  std::vector<const Json*> open;
  std::size_t count = 0;
  std::size_t of_clients = 0;
  for (const Json& one : problems) {
    if (!one.contains("subject") || one.value("resolved", false)) continue;
    open.push_back(&one);
    const std::size_t subjects = 1 + one.value("others", std::size_t{0});
    count += subjects;
    if (one.value("of_client", false)) of_clients += subjects;
  }
  std::string health = node_problems_of(status);
  add_count(health, count - of_clients, "problem", "problems");
  add_count(health, of_clients, "client problem", "client problems");
  Lines lines(screen);
  lines.add("role", role_of(status));
  lines.add("health", health.empty() ? "good" : health, health.empty() ? kGreenText : kRedText);
  lines.add("other node", peer_of(status));
  lines.add("followers", followers_of(status));
  lines.add("failover", failover_text(status));
  if (text_at(status, "/failover/verdict/state") == "blocked")
    lines.add("what to do", text_at(status, "/failover/verdict/remedy"));
  lines.add("took over", takeover_of(status));
  lines.add("address", text_at(status, "/vip/address"));
  lines.add("Service", text_at(status, "/vip/kubernetes_service"));
  lines.add("node",
            fmt::format("{}, version {}{}", text_at(status, "/node"), text_at(status, "/version"),
                        status.contains("uptime_ms")
                            ? ", primary for " +
                                  format_duration(Milliseconds(status.value("uptime_ms", 0LL)))
                            : ""));
  lines.add("listens for", text_at(status, "/listeners"));
  add_counts(lines, status);
  lines.add("memory", format_bytes(number_at(status, "/memory_bytes")));
  std::size_t shown = 0;
  for (const Json* one : open) {
    const std::string text =
        "  " +
        wrap(sanitize(fmt::format("{}: {}", one->value("subject", ""), one->value("text", ""))),
             screen.columns, kProblemIndent);
    const auto size = 1 + static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
    if (lines.count() + size + kLastLines + (shown == 0 ? 1 : 0) > kLinesMax) break;
    if (shown++ == 0) lines.put("");
    lines.put(text);
  }
  const std::string more =
      shown < count ? format_count(count - shown) + " more: 'tandemqctl problems'. " : "";
  lines.put(fmt::format("\n{}All values: 'tandemqctl status --all'.", more));
  return lines.text();
}

}  // namespace tandemq
