#include "admin/admin_service.hpp"

#include "admin/forwarding.hpp"
#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "admin/http/sign_on.hpp"
#include "admin/monitoring/change_entry.hpp"
#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/os/process_limits.hpp"
#include "base/version.hpp"
#include "config/files.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/options/options.hpp"
#include "server/core/disk_guard.hpp"
#include "server/shared_config/config_history.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string_view>
#include <utility>

#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::size_t kTokenSizeMin = 16;  // Bytes.

// Returns the first line of the file that the setting `key` names, or "" if `path` is empty.
Result<std::string> read_admin_secret(std::string_view key, const std::string& path) {
  if (path.empty()) return std::string();
  auto line = read_first_line(path);
  if (!line) return failure("{} = {}", key, line.error().text);
  if (line->size() >= kTokenSizeMin) return line;
  return failure(
      "{} = {}: its first line has {} bytes, expected 16 or more; 'openssl rand -hex 32' makes one",
      key, path, line->size());
}

// Forwards a command, unless the primary would store a hash as a password. Not on the core thread.
Result<RowSource> forward_unless_misread(const AdminParts& admin, std::string_view command,
                                         const Json& arguments, const AdminCall& caller) {
  const auto check_primary = [&admin]() -> Result<void> {
    if (!admin.pair->peer_status().peer_is_preview()) return {};
    return failure(
        "Nothing was changed. The primary runs an earlier version that cannot read bcrypt or "
        "mosquitto-go-auth hashes. Upgrade that node first.");
  };
  if (imports_newer_hash(command, arguments)) {
    TRY(able, ask_core(admin.io, check_primary));
  }
  return forwarding_through(admin.pair->forwarder()).rows(command, arguments, caller);
}

// Keeps the console's polling and its checks of a draft from filling the audit trail. Any thread.
class RoutineReads {
 public:
  // Returns true if the call is such a read or exceeds the caller's role, and the same caller has
  // already made it in this period.
  bool is_repeat(const AdminCall& call) {
    const Command* const command = find_command(call.command);
    if (!call.role || command == nullptr) return false;
    const bool is_allowed = check_role(*command, call).has_value();
    if (is_allowed && !(call.error.empty() && is_routine(*command))) return false;
    std::string key = fmt::format("{} {} {} {}", call.command, name(*call.role),
                                  host_of(call.console), call.user);
    const std::lock_guard lock(mutex_);
    if (call.at >= period_ends_at_ || seen_.size() >= kSeenMax) {
      seen_.clear();
      period_ends_at_ = call.at + 10min;
    }
    return !seen_.insert(std::move(key)).second;
  }

 private:
  static constexpr std::size_t kSeenMax = 10'000;

  std::mutex mutex_;  // Guards the members below.
  std::set<std::string> seen_;
  Instant period_ends_at_;
};

// Returns true for a pull that follows an audited change and keeps all edits, if the caller could
// read the broker's files anyway.
bool is_automatic_pull(const AdminCall& call) {
  return call.command == "config outdated" && !call.arguments.value("discard", false) &&
         call.peer && (call.peer->uid == 0 || call.peer->uid == ::geteuid());
}

// The link of a download has no session. Only one link is valid at a time, so its use is attributed
// to the caller of the last `backup download` that succeeded. Any thread.
class DownloadOwner {
 public:
  void attribute(AdminCall& call) {
    const std::lock_guard lock(mutex_);
    if (call.command == "backup download" && call.error.empty()) user_ = call.user;
    if (call.command == "download") call.user = user_;
  }

 private:
  std::mutex mutex_;  // Guards `user_`.
  std::string user_;
};

// Runs `admin set` for an account whose own password has just been checked, here or on the primary.
// The version keeps the change from undoing a reset by an admin that came in between.
Result<void> set_own_password(const CommandHandlers& handlers, const ConsoleSession& checked,
                              const std::string& password) {
  const Json arguments{{"name", checked.user},
                       {"new_password", password},
                       {"if_version", checked.version},
                       {"author", checked.user + std::string(kOwnPasswordAuthorEnd)}};
  AdminCall caller;
  caller.user = checked.user;
  return handlers.open_rows(*find_command("admin set"), arguments, caller)
      .map([](const RowSource&) {});
}

Result<Json> deliver_on_primary(const CommandHandlers& handlers, const Json& arguments) {
  AdminCall call;
  return handlers.run(*find_command("diverged deliver"), arguments, call);
}

}  // namespace

AdminService::AdminService(AdminParts parts, AdminSocket& socket)
    : parts_(std::move(parts)),
      socket_(socket),
      config_(parts_.config),
      audit_log_(config_.audit, config_.node_id,
                 {[this] { return parts_.clock.now(); },
                  [log = parts_.log](const std::string& text) { log->error("{}", text); }}),
      console_(
          parts_.io, parts_.clock, config_, parts_.data.state->config(), parts_.log,
          [this] {
            if (parts_.pair != nullptr) parts_.pair->resend_status();
          },
          [this] { return parts_.pair != nullptr && parts_.pair->status().peer.connected; }),
      diverged_(parts_) {}

AdminService::~AdminService() {
  // The handlers of forwarded commands use this object.
  if (parts_.pair != nullptr) parts_.pair->forwarded().stop();
}

Result<void> AdminService::open() {
  if (auto opened = audit_log_.open(); !opened) return opened;
  return open_http();
}

Result<void> AdminService::start() {
  streams_ = std::make_unique<AdminStreams>(parts_.runner);
  context_.emplace(
      AdminContext{parts_, *streams_, console_, diverged_, config_.data_dir, config_.node_id});
  CommandHandlers handlers = make_command_handlers(*context_);
  CallReport report_call = [this, reads = std::make_shared<RoutineReads>(),
                            owner = std::make_shared<DownloadOwner>()](AdminCall&& call) {
    call.at = parts_.clock.now();
    owner->attribute(call);
    if (auto entry = change_entry(call, parts_.clock.wall()))
      parts_.timeline_service.add(std::move(*entry));
    if (!is_automatic_pull(call) && !reads->is_repeat(call)) audit_log_.put(std::move(call));
  };
  if (parts_.pair != nullptr) {
    parts_.pair->forwarded().start(forwarded_command_handler(handlers, report_call));
    handlers.forwarding = forwarding_through(parts_.pair->forwarder());
    handlers.forwarding.rows = std::bind_front(forward_unless_misread, std::cref(parts_));
  }
  diverged_.start(std::bind_front(deliver_on_primary, handlers));
  if (config_.admin_socket.empty()) return {};
  start_http(handlers, report_call);
  admin_server_ =
      std::make_unique<AdminServer>(socket_, std::move(handlers), std::move(report_call));
  if (auto started = admin_server_->start(); !started) return started;
  const bool is_default = config_.admin_group == Config{}.admin_group;
  if (const auto given = set_socket_group(config_.admin_socket, config_.admin_group, is_default);
      !given)
    parts_.log->warn("{}", given.error().text);
  return {};
}

void AdminService::set_accepting(bool accepts) {
  if (admin_server_ != nullptr) admin_server_->set_accepting(accepts);
}

// ---------------------------------------------------------------- HTTP

Result<void> AdminService::open_http() {
  if (config_.admin_http.empty()) return {};
  const auto address = parse_admin_address(config_.admin_http);
  if (!address) return failure("admin.http = " + address.error().text);
  HttpConfig http{format_host_port(address->host, address->port)};
  http.tls = parts_.certificates.admin();
  const auto token = read_admin_secret("admin.http_token_file", config_.admin_http_token_file);
  const auto secret = read_admin_secret("admin.sso_secret_file", config_.admin_sso_secret_file);
  if (!token || !secret) return tl::unexpected(token ? secret.error() : token.error());
  http.token = *token;
  sso_secret_ = *secret;
  http_server_ = std::make_unique<HttpServer>(std::move(http));
  if (auto opened = http_server_->open(); !opened) return opened;
  return console_.open(http_server_->port());
}

void AdminService::set_certificate() {
  if (http_server_ != nullptr) http_server_->set_tls(parts_.certificates.admin());
}

void AdminService::start_http(const CommandHandlers& handlers, const CallReport& report) {
  if (http_server_ == nullptr) return;
  // Copies of the settings: a reload writes them in the core thread.
  NodeStats stats;
  stats.version = kVersion;
  stats.node_id = config_.node_id;
  stats.cluster_id = config_.cluster_id;
  stats.mode = value_of(config_, *find_option("replication.mode"));
  stats.policy = value_of(config_, *find_option("failover.policy"));
  stats.disk_low_bytes = config_.store.low_bytes;
  HttpServer::Callbacks callbacks;
  callbacks.metrics = [this, stats] { return metrics(stats); };
  callbacks.status = [status = handlers.records.at("status")] { return status(Json::object()); };
  callbacks.health = [this] { return node_health(*context_); };
  callbacks.console = console_.callbacks();
  const auto noted = [this](ConsoleCallbacks::SessionResult session, const std::string& address) {
    if (!session && session.error().cause != ConsoleRefusal::Cause::no_response)
      report_problem(ProblemKind::console_login, network_of(address), 1);
    return session;
  };
  callbacks.console.log_in = [noted, log_in = callbacks.console.log_in](
                                 const std::string& code, const std::string& address) {
    return noted(log_in(code, address), address);
  };
  callbacks.console.check_password = [noted, check = callbacks.console.check_password](
                                         const std::string& user, const std::string& password,
                                         const std::string& address) {
    return noted(check(user, password, address), address);
  };
  if (!config_.admin_sso_proxies.empty())
    callbacks.console.sign_on = [this](const SignOnHeaders& headers, const std::string& peer) {
      const auto check = [=, this] { return check_sign_on(config_, sso_secret_, headers, peer); };
      auto session = ask_console(parts_.io, check);
      if (!session && session.error().cause == ConsoleRefusal::Cause::denied)
        report_problem(ProblemKind::sign_on_refused, network_of(peer), 1, session.error().text);
      return session;
    };
  callbacks.console.set_password = std::bind_front(set_own_password, handlers);
  callbacks.report_evicted = [this](const std::string& network, std::uint64_t count) {
    report_problem(ProblemKind::http_flood, network, count);
  };
  callbacks.commands = handlers;
  callbacks.report = report;
  parts_.log->info("HTTP for monitoring on port {} of {}", http_server_->port(),
                   config_.admin_http.substr(0, config_.admin_http.find('?')));
  http_server_->start(std::move(callbacks));
}

void AdminService::report_problem(ProblemKind kind, const std::string& network, std::uint64_t count,
                                  const std::string& cause) {
  const auto record = [kind, network, count, cause](ClientNotes& notes, Instant now) {
    notes.problems.record({kind, network, {}, cause, {}, count}, now);
  };
  const auto on_primary = [record](Primary& primary, Instant now) {
    record(primary.broker().context().telemetry.notes, now);
  };
  // A standby has a copy of the notes.
  parts_.runner.post(on_primary, [this, record] { record(parts_.data.notes, parts_.clock.now()); });
}

std::string AdminService::metrics(NodeStats stats) {
  stats.resident_bytes = resident_bytes();
  stats.disk_free_bytes = free_disk_bytes(context_->data_dir);
  const auto read = [this] { return parts_.node.stats(); };
  if (auto core = ask_core(parts_.io, read, kMonitoringTimeout)) stats.core = std::move(*core);
  // The reports need the core thread too, and would wait for it longer than Prometheus does.
  if (stats.core) stats.bridges = bridge_reports(*context_).value_or(std::vector<BridgeReport>());
  stats.audit_lines = audit_log_.counts().lines;
  stats.audit_lost = audit_log_.counts().lost;
  return metrics_text(stats, parts_.runner.timings());
}

}  // namespace tandemq
