#include "admin/console_service.hpp"

#include "admin/handlers/ask.hpp"
#include "base/base64.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"
#include "config/admin_address.hpp"
#include "config/files.hpp"
#include "config/host_port.hpp"
#include "config/vip_addresses.hpp"
#include "os/files.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr const char* kConsoleFile = "/console";
constexpr Seconds kPeerNewsLifetime = 25s;  // The peer sends its news every ten seconds.

ConsoleRefusal refusal_of(ConsoleLogins::Refusal refusal) {
  using Cause = ConsoleRefusal::Cause;
  constexpr const char* kAgain = " Run 'tandemqctl console' on a node for a new one.";
  switch (refusal) {
    case ConsoleLogins::Refusal::unknown:
      return {Cause::denied, std::string("This code or session is not valid here.") + kAgain};
    case ConsoleLogins::Refusal::used:
      return {Cause::denied, std::string("This code was used already.") + kAgain};
    case ConsoleLogins::Refusal::maybe_used:
      return {Cause::denied,
              "This code is from before a restart, or from a node that is not connected. Run "
              "'tandemqctl console' on this node for a new one."};
    case ConsoleLogins::Refusal::expired:
      return {Cause::denied, std::string("This code or session has ended.") + kAgain};
    case ConsoleLogins::Refusal::throttled:
      break;
  }
  return {Cause::paused, "Too many wrong codes came from this address. Try again in a minute."};
}

ConsoleSession session_of(const ConsolePass& pass, std::string token) {
  return {std::move(token), pass.user, pass.role == ConsolePass::Role::operator_, pass.ends_at_ms};
}

// Any thread.
template <class Question>
ConsoleCallbacks::SessionResult ask_console(asio::io_context& io, Question question) {
  auto result = ask_core(io, std::move(question));
  if (!result)
    return tl::unexpected(ConsoleRefusal{ConsoleRefusal::Cause::no_response, result.error().text});
  return std::move(*result);
}

std::string random_text(Entropy& entropy) {
  std::string bytes;
  for (int i = 0; i < 2; ++i) {
    const auto random = entropy.take();
    bytes.append(random.begin(), random.end());
  }
  return encode_base64url(bytes);
}

}  // namespace

ConsoleService::ConsoleService(asio::io_context& io, const Clock& clock, const Config& config,
                               std::function<void()> changed,
                               std::function<bool()> is_peer_connected)
    : io_(io),
      clock_(clock),
      config_(config),
      changed_(std::move(changed)),
      is_peer_connected_(std::move(is_peer_connected)) {}

Result<void> ConsoleService::open(std::uint16_t port) {
  port_ = port;
  std::int64_t ended_ms = 0;
  const std::string path = config_.data_dir + kConsoleFile;
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    const auto text = read_text_file(path);
    if (!text) return failure(text.error().text);
    std::string_view rest = *text;
    own_secret_ = take_until(rest, ' ');
    ended_ms = leading_number<std::int64_t>(rest).value_or(ended_ms);
  }
  std::vector<std::string> keys;
  if (config_.replication.secret_file.empty()) {
    if (own_secret_.empty()) {
      own_secret_ = random_text(entropy_);
      if (auto written = write_file(0); !written) return written;
    }
    keys.push_back(console_key(own_secret_));
  } else {
    const auto secrets = read_secrets(config_.replication.secret_file);
    if (!secrets) return failure("replication.secret_file: " + secrets.error().text);
    for (const std::string& secret : *secrets) keys.push_back(console_key(secret));
  }
  logins_.emplace(std::move(keys));
  logins_->end_before(Instant{ended_ms});
  return {};
}

// Writes "SECRET ENDED_MS".
Result<void> ConsoleService::write_file(std::int64_t ended_ms) const {
  return replace_file(config_.data_dir + kConsoleFile,
                      fmt::format("{} {}\n", own_secret_, ended_ms));
}

LoginThrottle::Rules ConsoleService::throttle_rules() const {
  return {config_.auth.max_failures, config_.auth.max_failure_delay};
}

// Counts back from now, because the wall clock may have been set since the start.
Instant ConsoleService::informed_since() const {
  const auto now = std::chrono::steady_clock::now();
  if (now >= news_fresh_until_ || !is_peer_connected_()) return Instant::never();
  return clock_.wall() - std::chrono::duration_cast<Milliseconds>(now - started_at_);
}

ConsoleCallbacks ConsoleService::callbacks() {
  ConsoleCallbacks callbacks;
  callbacks.log_in = [this](const std::string& code, const std::string& address) {
    return ask_console(io_, [this, code, address]() -> ConsoleCallbacks::SessionResult {
      auto session =
          logins_->log_in(code, address, throttle_rules(), clock_.wall(), informed_since());
      if (!session) return tl::unexpected(refusal_of(session.error()));
      changed_();
      return session_of(session->pass, std::move(session->token));
    });
  };
  callbacks.find = [this](const std::string& token, const std::string& address) {
    return ask_console(io_, [this, token, address]() -> ConsoleCallbacks::SessionResult {
      const auto pass = logins_->find(token, address, throttle_rules(), clock_.wall());
      if (!pass) return tl::unexpected(refusal_of(pass.error()));
      return session_of(*pass, token);
    });
  };
  return callbacks;
}

Result<Json> ConsoleService::execute(const Json& arguments) {
  if (!logins_) return failure("There is no web console: admin.http is not set.");
  const Instant wall = clock_.wall();
  if (arguments.value("end_sessions", false)) {
    if (auto ended = end_sessions(wall); !ended) return tl::unexpected(ended.error());
    changed_();
    return Json{{"ended", "all sessions of the web console"}};
  }
  if (const auto address = parse_admin_address(config_.admin_http);
      address && !address->tls && !is_loopback(address->host))
    return failure(
        "The web console needs TLS, because admin.http = {} is not on a loopback address. Set "
        "admin.http to https://HOST:PORT?cert=FILE&key=FILE{}.",
        config_.admin_http,
        platform() == Platform::kubernetes ? ", or tls.existingSecret of the Helm chart" : "");
  ConsoleLogins::CodeRequest asked;
  const bool views = arguments.value("read_only", false);
  asked.role = views ? ConsolePass::Role::viewer : ConsolePass::Role::operator_;
  asked.user = text_of(arguments, "user");
  if (const auto days = arguments.value("days", std::uint32_t{0}); days > 0)
    asked.session_length = Days(days);
  const std::string code = logins_->make_code(asked, entropy_.take_number(), wall);
  return Json{{"url", fmt::format("{}/#{}", origin(), code)},
              {"expires_at", (wall + ConsoleLogins::kCodeLifetime).ms},
              {"role", name(asked.role)},
              {"session_ms", asked.session_length.count()}};
}

Result<void> ConsoleService::end_sessions(Instant until) {
  if (until.ms <= logins_->ended_ms()) return {};
  logins_->end_before(until);
  return write_file(until.ms);
}

ConsoleUpdate ConsoleService::news() const {
  ConsoleUpdate news;
  if (!logins_) return news;
  news.ended_ms = static_cast<std::uint64_t>(logins_->ended_ms());
  for (const auto& [code, ends_at_ms] : logins_->used())
    if (ends_at_ms > clock_.wall().ms) news.used.push_back(code);
  return news;
}

void ConsoleService::on_peer_findings(const DoctorFindings& theirs) {
  if (!theirs.findings.empty()) findings_.set_peer_report(theirs.findings);
}

void ConsoleService::on_peer_news(const ConsoleUpdate& news) {
  if (!logins_) return;
  const Instant now = clock_.wall();
  // News with samples comes without the list of used codes.
  if (news.samples.empty())
    news_fresh_until_ = std::chrono::steady_clock::now() + kPeerNewsLifetime;
  for (const std::uint64_t code : news.used)
    logins_->use(code, (now + ConsoleLogins::kCodeLifetime).ms);
  // A peer's fast clock must not end future sessions. They end even if the write fails.
  const auto ended_ms = static_cast<std::int64_t>(news.ended_ms);
  static_cast<void>(end_sessions(Instant{std::min(ended_ms, now.ms)}));
}

std::vector<Json> ConsoleService::findings() const {
  return findings_.rows(config_.node_id, !config_.replication.peer.empty());
}

Result<Json> ConsoleService::store_findings(const Json& arguments) {
  auto taken = findings_.store(config_.node_id, text_of(arguments, "findings"), clock_.now());
  if (!taken) return tl::unexpected(taken.error());
  changed_();
  return Json{{"node", config_.node_id}};
}

// Returns the console's base URL. For a wildcard address it uses the virtual IP, which follows the
// primary.
std::string ConsoleService::origin() const {
  const auto address = parse_admin_address(config_.admin_http);
  if (!address) return {};
  std::string host = address->host;
  if (host == "0.0.0.0" || host == "::") {
    const auto virtual_ones = vip_addresses(config_.failover.vip_address);
    host = virtual_ones.empty() ? own_host_name() : without_prefix(virtual_ones.front());
  }
  return fmt::format("{}://{}", address->scheme, format_host_port(host, port_));
}

}  // namespace tandemq
