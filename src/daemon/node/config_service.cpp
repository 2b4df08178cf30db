#include "daemon/node/config_service.hpp"

#include "admin/commands/harm.hpp"
#include "admin/forwarding.hpp"
#include "admin/handlers/ask.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "base/os/process_limits.hpp"
#include "base/os/tick.hpp"
#include "base/text.hpp"
#include "broker/clients/revocation.hpp"
#include "config/reload.hpp"
#include "daemon/node/node.hpp"
#include "server/net/change_harm.hpp"
#include "server/shared_config/managed_items.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kVersionPoll = 100ms;
constexpr Milliseconds kRebuildAfter = 5s;
constexpr Milliseconds kLargeReviewInterval = 5s;  // See kLargeFileSize.
constexpr Milliseconds kFlushTimeout = 20s;        // Longer than the usual replication.timeout_ms.
constexpr int kStartAttemptsMax = 5;
constexpr Milliseconds kStartRetryAfter = 2s;
constexpr const char* kRoleChanged = "The role of this node is changing. Try again in a moment.";
// A file next to admin.socket. While it exists, tandemq-pull.path runs `tandemqctl config pull`.
constexpr const char* kPullRequest = "/config-outdated";

void append_lines(ConfigService::Lines& lines, const ConfigService::Lines& more) {
  lines.insert(lines.end(), more.begin(), more.end());
}

Result<void> request_pull(const std::string& admin_socket) {
  const std::string path = parent_directory(admin_socket) + kPullRequest;
  std::error_code error;
  if (admin_socket.empty() || std::filesystem::exists(path, error)) return {};
  return write_file(path, "");
}

// Returns true if a standby can judge edits by its own log.
bool has_caught_up(const PairService* pair, const Config& config) {
  return pair != nullptr && (!config.follower.of.empty() || pair->status().peer.in_sync);
}

// Names the nodes that have a committed version: " on a and b".
std::string holders(const PairService* pair, const Config& config) {
  if (config.replication.peer.empty()) return {};
  const PeerStatus peer = pair->status().peer;
  return fmt::format(
      " on {}{}", config.node_id,
      peer.in_sync ? " and " + peer.node : "; the other node gets it when it is back");
}

std::vector<std::string> revocation_lines(const RevocationCounts& counts) {
  std::vector<std::string> lines;
  const auto add = [&lines](const char* label, std::size_t count) {
    if (count > 0) lines.push_back(fmt::format("{}: {}", label, count));
  };
  add("clients with a revoked login disconnected", counts.disconnected);
  add("clients with a revoked login kept by auth.keep_connections", counts.kept);
  add("sessions of removed users ended", counts.sessions);
  add("sessions of removed users kept (see 'sessions delete')", counts.kept_sessions);
  return lines;
}

}  // namespace

// LoginReview runs revoke_logins() for one new configuration, and carries the counts from the core
// thread to the thread of ConfigService. Copies share their state.
class LoginReview {
 public:
  // `proposal` is null if this node only follows a version in the log.
  explicit LoginReview(const ConfigProposal* proposal) {
    if (proposal == nullptr) return;
    *removed_ = proposal->removed_users;
    discards_queues_ = proposal->discards_queues;
    keeps_passwords_ = removed_->empty() && proposal->changed_users.empty();
  }

  // Starts the review, unless the change only adds users. Call either this or skip(), once.
  void start(Primary& primary, Instant now, bool only_users) const {
    if (only_users && keeps_passwords_) return skip();
    Step step(primary.broker().context(), now, primary.effects());
    if (!removed_->empty())
      step.apply(begin_removal(step.state.config(), *removed_, discards_queues_));
    revoke_logins(step, [reply = reply_](RevocationCounts counts) { reply(counts); });
  }
  void skip() const { reply_(RevocationCounts{}); }
  // Blocks until the review has ended, and returns the lines for the operator.
  [[nodiscard]] std::vector<std::string> wait(const asio::io_context& core) const {
    const Result<RevocationCounts> counts = reply_.wait(core);
    if (!counts) return {"the check of the connected clients has not finished"};
    return revocation_lines(*counts);
  }

 private:
  Reply<RevocationCounts> reply_;
  std::shared_ptr<UserNames> removed_ = std::make_shared<UserNames>();
  bool discards_queues_ = false;
  bool keeps_passwords_ = false;  // Whether all earlier passwords are known to stay valid.
};

void finish_open_removal(BrokerContext& context, Logger& log) {
  if (!has_open_removal(context.state)) return;
  context.ongoing.deferred.emplace_back([&log](Step& step) {
    revoke_logins(step, [&log](RevocationCounts counts) {
      for (const std::string& line : revocation_lines(counts)) log.info("start: {}", line);
    });
  });
}

ConfigService::ConfigService(Parts parts)
    : parts_(std::move(parts)),
      configuration_(parts_.configuration),
      timer_(parts_.io),
      review_timer_(parts_.io),
      managed_timer_(parts_.io) {
  worker_.start("configuration");
}

// The queued jobs fail at once, because the core has stopped; each still saves the bases.
ConfigService::~ConfigService() {
  worker_.finish();
}

const std::string& ConfigService::problem() const {
  if (!blocker_.empty()) return blocker_;
  if (!configuration_.refusal.reason.empty()) return configuration_.refusal.reason;
  return managed_problem_.empty() ? unused_problem_ : managed_problem_;
}

Result<ConfigService::View> ConfigService::read_view() {
  const auto read = [this] {
    return std::tuple(configuration_.in_force, parts_.entries, parts_.runner.leads(),
                      parts_.runner.clock().now(),
                      has_caught_up(parts_.node.pair(), configuration_.in_force.settings.config));
  };
  return ask_core(parts_.io, read).map([](auto seen) {
    auto& [in_force, entries, leads, now, is_caught_up] = seen;
    ConfigHistory history(std::move(entries), in_force.contents);
    return View{std::move(in_force), std::move(history), leads, now, is_caught_up};
  });
}

void ConfigService::save_bases() {
  const auto saved = configuration_.save();
  const std::string error = saved ? "" : saved.error().text;
  if (std::exchange(save_error_, error) != error && !saved) parts_.log->error("{}", error);
}

template <class Value>
void ConfigService::post(std::function<Result<Value>(const View&)> job, Done<Value> done) {
  worker_.post([this, job = std::move(job), done = std::move(done),
                busy = asio::make_work_guard(parts_.io)] {
    auto result = read_view().and_then(job);
    save_bases();
    asio::post(parts_.io,
               [done, result = std::move(result)]() mutable { done(std::move(result)); });
  });
}

// ---------------------------------------------------------------- following and leading

void ConfigService::start() {
  review_later();
  watch();
  if (!configuration_.in_force.local->config.managed.empty()) poll_managed(0ms);
}

// Only this service changes the version on a primary, so there the timer ends.
void ConfigService::watch() {
  timer_.expires_at(next_tick(kVersionPoll));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    const bool is_current = stamp_of(parts_.entries) == configuration_.in_force.stamp;
    if (is_current) blocker_.clear();
    if (is_current && parts_.runner.leads()) return;
    // Edits go first, because they may restrict access.
    if (configuration_.rollback && !configuration_.has_start_edits &&
        parts_.runner.clock().now() >= rollback_at_ &&
        has_caught_up(parts_.node.pair(), configuration_.in_force.settings.config))
      send_rollback();
    if (configuration_.has_start_edits && parts_.runner.clock().now() >= start_edits_at_ &&
        has_caught_up(parts_.node.pair(), configuration_.in_force.settings.config)) {
      apply_start_edits();
    } else if (!is_current && !is_following_ && parts_.runner.clock().now() >= retry_at_) {
      follow();
    }
    watch();
  });
}

// A rolling update stops the primary as soon as this standby is in sync. So the edits stay pending
// until they are applied or refused, and prepare_lead() finds them if this node takes over.
void ConfigService::apply_start_edits() {
  start_edits_at_ = Instant::never();
  reload(false, [this](const Result<AppliedEdits>& applied) {
    if (applied) {
      for (const std::string& line : applied->lines) parts_.log->info("start: {}", line);
      return;
    }
    const bool has_peer = !configuration_.in_force.settings.config.replication.peer.empty();
    if (has_peer && !is_refusal(applied.error()) && ++start_attempts_ < kStartAttemptsMax) {
      start_edits_at_ = parts_.runner.clock().now() + kStartRetryAfter;
      return;
    }
    parts_.log->error("the edits were not applied: {}", applied.error().text);
    if (has_peer) return send_restrictions();
    configuration_.has_start_edits = false;
  });
}

// A typing error on a standby must not stop the primary's clients. So denials wait until this node
// leads, and anonymous access lasts until then if there are no users.
void ConfigService::send_restrictions() {
  using Edits = std::vector<ItemEdit>;
  const auto job = [this](const View& view) -> Result<Edits> {
    Restrictions found = configuration_.restrictions(view.in_force, view.history);
    found.defer_lockout();
    if (found.edits.empty()) return found.denials;
    const std::string& node = view.in_force.settings.config.node_id;
    return send_to_primary(found.edits, author_of(NodeChangeKind::start, node))
        .map([&](const Outcome& sent) {
          configuration_.note_committed(found.edits, sent.version);
          parts_.log->warn("start: version {} has only the restricting edits", sent.version);
          return found.denials;
        });
  };
  post<Edits>(job, [this](const Result<Edits>& denials) {
    if (!denials) parts_.log->error("no restriction was applied: {}", denials.error().text);
    if (!denials && !is_refusal(denials.error())) {
      start_edits_at_ = parts_.runner.clock().now() + kStartRetryAfter;
      return;
    }
    if (std::exchange(configuration_.has_start_edits, false))
      configuration_.refusal.denials = denials.value_or(Edits());
  });
}

void ConfigService::follow() {
  is_following_ = true;
  const auto job = [this](const View& view) -> Result<Outcome> {
    if (view.history.stamp() == view.in_force.stamp) return Outcome();
    auto outcome =
        build_config(view.in_force.local, view.history, view.in_force)
            .and_then([&](BuiltConfig built) { return install(std::move(built), nullptr, false); });
    if (const ConfigVersion* const version = view.history.newest(); outcome && version != nullptr)
      parts_.log->info("configuration version {} is in effect: {}", version->number,
                       version->summary);
    return outcome;
  };
  post<Outcome>(job, [this](const Result<Outcome>& outcome) {
    is_following_ = false;
    if (outcome) return review_later();
    retry_at_ = parts_.runner.clock().now() + kRebuildAfter;
    const std::string blocker =
        "the newest configuration does not work here: " + outcome.error().text;
    if (std::exchange(blocker_, blocker) != blocker) parts_.log->error("{}", blocker);
  });
}

Result<ConfigService::FirstChanges> ConfigService::prepare_lead() {
  BuiltConfig& in_force = configuration_.in_force;
  const bool proposes = configuration_.has_start_edits || parts_.entries.version() == 0 ||
                        !configuration_.refusal.denials.empty();
  lead_edits_.clear();
  lead_audits_.clear();
  if (!proposes && stamp_of(parts_.entries) == in_force.stamp) return {};
  const ConfigHistory history(parts_.entries, in_force.contents);
  const auto put_in_force = [&](BuiltConfig& built) {
    std::swap(in_force, built);
    parts_.node.apply_new_config(nullptr);
    worker_.post([old = std::move(built)] {});
  };
  if (proposes) {
    auto proposal = configuration_.propose_at_lead(history, parts_.state,
                                                   parts_.runner.clock().now(), *parts_.log);
    if (proposal) {
      put_in_force(proposal->built);
      for (const Lines* const lines : {&proposal->setting_lines, &proposal->file_lines})
        for (const std::string& line : *lines) parts_.log->info("start: {}", line);
      lead_audits_.push_back(parts_.node.audit_of(*proposal));
      lead_edits_ = std::move(proposal->edits);
      std::vector<ConfigPut> puts = std::move(proposal->change.blocks);
      puts.insert(puts.end(), proposal->change.commit.begin(), proposal->change.commit.end());
      if (!proposal->removed_users.empty())
        puts.push_back(begin_removal(parts_.entries, proposal->removed_users, false));
      return FirstChanges{std::move(puts), std::move(proposal->bridges)};
    }
    parts_.log->error("the edits were not applied, and version {} stays in effect: {}",
                      history.number(), proposal.error().text);
  }
  TRY(built, build_config(in_force.local, history, in_force));
  put_in_force(*built);
  return {};
}

void ConfigService::note_lead() {
  for (const auto& audit : std::exchange(lead_audits_, {})) audit();
  end_rollback("");
  configuration_.has_start_edits = false;
  configuration_.refusal.denials.clear();
  blocker_.clear();
  configuration_.note_committed(std::exchange(lead_edits_, {}), parts_.entries.version());
  review_later();
}

// ---------------------------------------------------------------- this node's copies

Result<std::vector<LocalCopy>> ConfigService::review_files(const View& view, bool skips_large) {
  const LoadedConfig loaded = configuration_.reread();
  if (any_error(loaded.findings)) return failure(report_of(loaded.findings));
  const auto local =
      read_local_config(merged(view.in_force.local->config, loaded.config), skips_large);
  std::vector<LocalCopy> reviewed = configuration_.review(*local, view.history);
  if (!local->is_complete) return reviewed;
  const bool follows = !local->config.follower.of.empty();
  asio::post(parts_.io, [this, problem = unused_file_problem(reviewed, view.history, follows)] {
    unused_problem_ = problem;
  });
  if (const auto edits = edits_of(reviewed, view.history, false); edits && edits->empty())
    asio::post(parts_.io, [this] {
      if (configuration_.refusal.is_about_copies) configuration_.refusal = {};
    });
  return reviewed;
}

// Putting off a review is safe: until the next one, an unedited copy still equals its base.
void ConfigService::review_later() {
  const auto job = [this](const View& view) -> Result<void> {
    const auto now = std::chrono::steady_clock::now();
    if (now < review_at_) {
      asio::post(parts_.io, [this, at = review_at_] { review_again(at); });
      return {};
    }
    return review_files(view).and_then([&](const std::vector<LocalCopy>& reviewed) {
      if (std::ranges::any_of(reviewed, &LocalCopy::is_large))
        review_at_ = now + kLargeReviewInterval;
      const auto is_due = [&](const LocalCopy& copy) { return needs_pull(copy, view.history); };
      if (std::ranges::none_of(reviewed, is_due)) return Result<void>();
      return request_pull(view.in_force.settings.config.admin_socket);
    });
  };
  post<void>(job, [this](const Result<void>& done) {
    if (!done) parts_.log->warn("outdated files are not updated: {}", done.error().text);
  });
}

void ConfigService::review_again(std::chrono::steady_clock::time_point at) {
  review_timer_.expires_at(at);
  review_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) review_later();
  });
}

// ---------------------------------------------------------------- changes

void ConfigService::reload(bool force, Done<AppliedEdits> done) {
  post<AppliedEdits>([this, force](const View& view) { return reload_now(view, force); },
                     [this, done = std::move(done)](Result<AppliedEdits> applied) {
                       review_later();
                       done(std::move(applied));
                     });
}

void ConfigService::run(ConfigCall call, Done<Rows> done) {
  post<Rows>([this, call = std::move(call)](const View& view) { return execute(view, call); },
             std::move(done));
}

ConfigSources ConfigService::sources() const {
  const BuiltConfig& in_force = configuration_.in_force;
  return {in_force.settings.config,
          {in_force.local, &in_force.local->config},
          parts_.entries.snapshot()};
}

Result<ConfigService::AppliedEdits> ConfigService::reload_now(const View& view, bool force) {
  const auto note = [this](const Error& error, bool is_about_copies) {
    asio::post(parts_.io, [this, error, is_about_copies] {
      configuration_.refusal = {error.text, is_about_copies, configuration_.refusal.denials};
    });
    return tl::unexpected(error);
  };
  const auto refuse = [&](const Error& error, bool is_about_copies = false) {
    return unchanged(note(error, is_about_copies).value());
  };
  const LoadedConfig loaded = configuration_.reread();
  if (any_error(loaded.findings)) return refuse({report_of(loaded.findings)});
  refresh_memory_available();
  const Config& running = view.in_force.settings.config;
  const auto local = read_local_config(merged(view.in_force.local->config, loaded.config));
  const std::vector<LocalCopy> reviewed = configuration_.review(*local, view.history);
  const std::string author = author_of(NodeChangeKind::reload, running.node_id);
  // Moved files get a version of their own, because the primary recognises them by their content.
  if (const auto moves = moves_of(reviewed, view.history); !view.leads && !moves.empty())
    if (const auto sent = send_to_primary(moves, author)) {
      configuration_.note_committed(moves, sent->version);
      return read_view().and_then([&](const View& next) { return reload_now(next, force); });
    }
  auto edits = configuration_.own_edits(reviewed, view.history, force);
  if (!edits) {  // The advice for a conflict is --force, which accepts harm too.
    for (const std::string& harm : harm_of_reload(view, reviewed).value_or(Lines()))
      append_item(edits.error().text, harm, " ");
    return refuse(edits.error(), true);
  }
  // Until its first version arrives, a standby has only its own files.
  if (!view.leads && view.history.newest() == nullptr) edits->clear();
  auto proposal = propose_config({*edits, author, view.now}, local, view.history, view.in_force);
  if (!proposal) return refuse(proposal.error(), !running.managed.empty() && !edits->empty());
  proposal = check_file_edits(view, std::move(*proposal), force);
  if (!proposal) return refuse(proposal.error(), true);
  Lines lines = loaded.old_names;
  for (const ReloadChange& difference : compare(running, proposal->built.settings.config))
    lines.push_back(describe_change(difference));
  for (const ReloadChange& difference : compare(local->config, loaded.config))
    lines.push_back(describe_change(difference));
  append_lines(lines, proposal->file_lines);
  lines.emplace_back("users and rights were read again");
  if (proposal->built.certificates.any()) lines.emplace_back("certificates were read again");
  const bool has_forced_harm = proposal->has_forced_harm;
  const auto outcome = commit(view, std::move(*proposal));
  // The outcome may be unknown. If the edits were committed, the next review ends the problem.
  if (!outcome) return note(outcome.error(), true);
  configuration_.note_committed(*edits, outcome->version);
  for (const LocalCopy& copy : reviewed)
    if (std::string line = outdated_note(copy, view.history); !line.empty())
      lines.push_back(std::move(line));
  append_lines(lines, outcome->lines);
  asio::post(parts_.io,
             [this] { configuration_.refusal = {}, configuration_.has_start_edits = false; });
  return AppliedEdits{std::move(lines), has_forced_harm};
}

Result<ConfigService::Outcome> ConfigService::commit(const View& view, ConfigProposal proposal) {
  const bool records = view.leads && !proposal.edits.empty();
  Outcome outcome{{}, proposal.version};
  if (records) {
    // One block per record, so that messages can flow in between.
    for (const ConfigPut& block : proposal.change.blocks)
      if (auto put = record_block(block); !put) return tl::unexpected(std::move(put.error()));
  } else if (!proposal.edits.empty()) {
    const std::string& node = view.in_force.settings.config.node_id;
    auto sent = send_to_primary(proposal.edits, author_of(NodeChangeKind::reload, node));
    if (!sent) return sent;
    outcome = std::move(*sent);
  }
  BuiltConfig built = std::move(proposal.built);
  return install(std::move(built), &proposal, records).map([&](Outcome installed) {
    append_lines(installed.lines, outcome.lines);
    installed.version = outcome.version;
    return installed;
  });
}

// Only the core thread may use the node's streams, because they are destroyed before this worker.
Result<void> ConfigService::record_block(const ConfigPut& block) {
  const Reply<void> reply;
  const auto refuse = [reply] { reply(failure(kRoleChanged)); };
  parts_.runner.post(
      [=, this](Primary& primary, Instant now) {
        if (parts_.node.switches_over()) return refuse();
        Step(primary.broker().context(), now, primary.effects()).apply(block);
        parts_.node.streams().when_committed(primary, [reply] { reply({}); });
      },
      refuse);
  return reply.wait(parts_.io, kFlushTimeout);
}

Result<ConfigService::Outcome> ConfigService::send_to_primary(const std::vector<ItemEdit>& edits,
                                                              const std::string& author) {
  Json arguments{{"author", author}};
  put_payload(arguments, "payload", encode_edits(edits));
  PairService* const pair = parts_.node.pair();
  const Result<Rows> rows =
      pair != nullptr ? forward_for_all_rows(pair->forwarder(), "config commit", arguments)
                      : failure("This node is not the primary.");
  if (!rows)
    return failure(
        fmt::format("Only the primary changes {}. {}", edits.front().name, rows.error().text),
        rows.error().cause);
  if (rows->empty()) return failure("The primary's response is empty.");
  // The other rows describe the edits, which this node knows itself.
  const Json& last = rows->back();
  Lines lines = last.value("revocations", Lines());
  lines.push_back(text_of(last, "change"));
  return Outcome{std::move(lines), last.value("version", std::uint64_t{0})};
}

// Swaps in `built`. With `records`, the new version enters the log in the same step, and the call
// waits for both nodes' disks in every replication mode, because a revocation must survive a
// failover.
Result<ConfigService::Outcome> ConfigService::install(BuiltConfig built,
                                                      const ConfigProposal* proposal,
                                                      bool records) {
  // The old configuration returns through the reply, so that this thread frees it.
  using Swapped = std::pair<BuiltConfig, Lines>;
  const Reply<Swapped> reply;
  const auto swapped = std::make_shared<Swapped>(std::move(built), Lines());
  const LoginReview logins(proposal);
  const auto swap = [this, swapped](Primary* primary) {
    std::swap(configuration_.in_force, swapped->first);
    const bool only_users = differs_only_in_users(configuration_.in_force, swapped->first);
    swapped->second = parts_.node.apply_new_config(primary, only_users);
    return only_users;
  };
  const auto respond = [reply, swapped] { reply(std::move(*swapped)); };
  const auto refuse = [reply] { reply(failure(kRoleChanged)); };
  if (!records) {
    parts_.runner.post(
        [=, this](Primary& primary, Instant now) {
          if (stamp_of(parts_.entries) != swapped->first.stamp) return refuse();
          logins.start(primary, now, swap(&primary));
          respond();
        },
        [=] { swap(nullptr), logins.skip(), respond(); });
  } else {
    parts_.runner.post(
        [=, this, based_on = proposal->based_on, puts = proposal->change.commit,
         bridges = proposal->bridges,
         audit = parts_.node.audit_of(*proposal)](Primary& primary, Instant now) {
          if (stamp_of(parts_.entries) != based_on || parts_.node.switches_over()) return refuse();
          Step step(primary.broker().context(), now, primary.effects());
          for (const ConfigPut& put : puts) step.apply(put);
          audit();
          const bool users_only = swap(&primary);
          if (bridges) append_lines(swapped->second, parts_.node.apply_bridges(*bridges, now));
          logins.start(primary, now, users_only);
          const auto report = [=, this, version = parts_.entries.version()] {
            swapped->second.push_back(
                fmt::format("version {} is in effect{}", version,
                            holders(parts_.node.pair(), configuration_.in_force.settings.config)));
            respond();
          };
          parts_.node.streams().when_committed(primary, report, CommitLevel::flushed);
        },
        refuse);
  }
  return reply.wait(parts_.io, kFlushTimeout).map([&](Swapped old) {
    const Lines counts = logins.wait(parts_.io);
    old.second.insert(old.second.begin(), counts.begin(), counts.end());
    return Outcome{std::move(old.second), 0, counts};
  });
}

// ---------------------------------------------------------------- harm
// Finds the harm that a new version would do (admin/commands/harm.hpp).

namespace {

// Returns the users whose queues revoke_logins() would discard.
std::set<std::string> users_losing_queues(const ConfigProposal& proposal) {
  const NodeSettings& next = proposal.built.settings;
  const AuthConfig& auth = next.config.auth;
  std::set<std::string> users;
  if (!proposal.discards_queues || auth.keep_connections || !auth.sessions_by_user) return users;
  for (const std::string& user : proposal.removed_users)
    if (!next.access->lists_user(user)) users.insert(user);
  return users;
}

bool has_newer_hashes(const BuiltConfig& built) {
  const Policy& policy = built.settings.access->policy();
  if (policy.passwords && policy.passwords->has_newer_kinds()) return true;
  return std::ranges::any_of(policy.listeners, [](const ListenerPolicy& own) {
    return own.passwords && *own.passwords && (*own.passwords)->has_newer_kinds();
  });
}

}  // namespace

Result<ConfigService::Lines> ConfigService::count_harm(const View& view,
                                                       const ConfigProposal& proposal) {
  Config before = view.in_force.settings.config;
  const auto check_peer = [this]() -> Result<void> {
    PairService* const pair = parts_.node.pair();
    if (pair == nullptr || !pair->peer_status().peer_is_preview()) return {};
    return failure(
        "The other node runs an earlier version that cannot read bcrypt or mosquitto-go-auth "
        "hashes, so it could not take over. Upgrade that node first.");
  };
  if (!proposal.edits.empty() && has_newer_hashes(proposal.built) &&
      !has_newer_hashes(view.in_force) && before.follower.of.empty())
    if (auto able = ask_core(parts_.io, check_peer); !able) return tl::unexpected(able.error());
  // A standby may not have put its newest version into effect yet.
  if (view.history.stamp() != view.in_force.stamp)
    if (const auto newest = build_config(view.in_force.local, view.history, view.in_force))
      before = newest->settings.config;
  const auto harm = std::make_shared<ChangeHarm>(before, proposal.built.settings.config,
                                                 proposal.bridges, users_losing_queues(proposal));
  if (proposal.edits.empty() || harm->is_done()) return proposal.trust_harm;
  if (!view.leads && !view.has_caught_up)
    return Lines{"This node is not in sync, so it cannot count the messages that would be lost."};
  const auto count_page = [this, harm] {
    harm->count_page(parts_.state);
    return Result<void>();
  };
  while (!harm->is_done())
    if (auto counted = ask_core(parts_.io, count_page); !counted)
      return tl::unexpected(std::move(counted.error()));
  Lines sentences = harm->sentences();
  sentences.insert(sentences.end(), proposal.trust_harm.begin(), proposal.trust_harm.end());
  return sentences;
}

Result<ConfigProposal> ConfigService::check_file_edits(const View& view, ConfigProposal proposal,
                                                       bool force) {
  const TRY(harm, count_harm(view, proposal));
  if (!harm->empty() && !force) return harmful_edits(*harm);
  proposal.has_forced_harm = !harm->empty();
  for (const std::string& sentence : *harm) proposal.file_lines.push_back(harm_line(sentence));
  return proposal;
}

Result<ConfigService::Lines> ConfigService::harm_of_reload(const View& view,
                                                           const std::vector<LocalCopy>& reviewed) {
  auto edits = edits_of(reviewed, view.history, true).value_or(std::vector<ItemEdit>());
  std::erase_if(edits, [](const ItemEdit& edit) { return !may_do_harm(edit.name); });
  if (edits.empty() || view.history.newest() == nullptr) return Lines();
  const auto proposal =
      propose_config({edits, {}, view.now}, view.in_force.local, view.history, view.in_force);
  return proposal ? count_harm(view, *proposal) : Lines();  // A reload refuses invalid edits.
}

// ---------------------------------------------------------------- managed files
// Applies the files that config.managed lists. Each group of files becomes a version of its own, so
// that a mistake in the ACL does not hold back the removal of a user.

namespace {

constexpr Milliseconds kManagedPoll = 2s;
constexpr Milliseconds kManagedRecheck = 400ms;  // A change is stable if it lasts this long.
constexpr const char* kMayBeOlder =
    "the content differs from the current version, and may be older. It applies when the other "
    "node has it too, or with 'tandemqctl config reload --force' on this node";

}  // namespace

void ConfigService::poll_managed(Milliseconds delay) {
  managed_timer_.expires_after(delay);
  managed_timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    worker_.post([this, local = configuration_.in_force.local, stamp = stamp_of(parts_.entries),
                  busy = asio::make_work_guard(parts_.io)] {
      ManagedRound round;
      check_managed_files(local->config, stamp, round);
      for (const std::string& line : round.lines) parts_.log->info("config.managed: {}", line);
      const Milliseconds next = round.is_unfinished ? kManagedRecheck : kManagedPoll;
      asio::post(parts_.io, [this, next] { poll_managed(next); });
    });
  });
}

void ConfigService::reload_managed(bool force, Lines lines, Done<Lines> done) {
  if (configuration_.in_force.local->config.managed.empty()) return done(std::move(lines));
  const auto job = [this, force, earlier = std::move(lines)](const View& view) -> Result<Lines> {
    ManagedRound round{.is_reload = true, .force = force, .lines = earlier};
    check_managed_files(view.in_force.local->config, view.history.stamp(), round);
    if (!round.error.empty()) return failure("{}\nAll other edits were applied.", round.error);
    return std::move(round.lines);
  };
  post<Lines>(job, std::move(done));
}

void ConfigService::check_managed_files(const Config& config, std::uint64_t stamp,
                                        ManagedRound& round) {
  ManagedFiles& managed = configuration_.managed;
  managed.poll(config);
  for (auto& [name, group] : managed.groups) {
    if (!group.is_stable) round.is_unfinished = true;
    if (!round.is_reload && (!group.is_stable || group.finished_for == stamp)) continue;
    const Result<View> view = read_view();  // The previous group may have added a version.
    if (!view) {
      round.error = view.error().text;
      break;
    }
    std::string problem;
    if (const auto delay = apply_managed(*view, name, group, round); !delay) {
      problem = fmt::format("{} cannot be applied, so the current version stays in effect: {}",
                            group.paths(), trim(delay.error().text));
      group.finished_for = view->history.stamp();
    } else if (!delay->empty()) {
      group.differs_since = std::min(group.differs_since, view->now);
      const std::string text = fmt::format("{} is not in effect: {}", group.paths(), *delay);
      if (group.differs_since + kToolDelayMax <= view->now) problem = text;
      if (round.is_reload) round.lines.push_back(text);
    }
    if (!problem.empty()) append_item(round.error, problem, "\n");
    if (!problem.empty() && problem != group.problem && !round.is_reload)
      parts_.log->error("config.managed: {}", problem);
    group.problem = std::move(problem);
  }
  save_bases();
  asio::post(parts_.io, [this, problem = managed.problem()] { managed_problem_ = problem; });
}

Result<std::string> ConfigService::apply_managed(const View& view, const std::string& name,
                                                 ManagedGroup& group, ManagedRound& round) {
  const Config& config = view.in_force.local->config;
  auto read = configuration_.managed.edits_of(group, config, view.history);
  while (read && !*read && round.is_reload && !parts_.io.stopped())
    read = configuration_.managed.edits_of(group, config, view.history);
  if (!read) return tl::unexpected(std::move(read.error()));
  if (!*read) {
    round.is_unfinished = true;
    return "its passwords are still being hashed";
  }
  const std::vector<ItemEdit>& edits = **read;
  const ManagedState state = edits.empty()
                                 ? ManagedState::settled
                                 : configuration_.review(name, edits, view.history, view.now);
  if (state == ManagedState::settled) {
    group.finished_for = view.history.stamp();
    review_later();  // Updates the bases, which count once the files are no longer managed.
  }
  if (state == ManagedState::settled || state == ManagedState::current) {
    group.differs_since = Instant::never();
    return "";
  }
  if (state == ManagedState::waiting && !round.force) return kMayBeOlder;
  return commit_managed(view, edits, round);
}

Result<std::string> ConfigService::commit_managed(const View& view,
                                                  const std::vector<ItemEdit>& edits,
                                                  ManagedRound& round) {
  const Config& config = view.in_force.local->config;
  if (!view.leads && !(view.has_caught_up && config.follower.of.empty()))
    return "this node is neither the primary nor a standby in sync";
  const std::string author = author_of(NodeChangeKind::managed, config.node_id);
  auto proposal =
      propose_config({edits, author, view.now}, view.in_force.local, view.history, view.in_force);
  if (proposal) proposal = check_file_edits(view, std::move(*proposal), round.force);
  if (!proposal) return tl::unexpected(std::move(proposal.error()));
  const Lines changes = proposal->file_lines;
  const auto outcome =
      view.leads ? commit(view, std::move(*proposal)) : send_to_primary(edits, author);
  if (!outcome && is_refusal(outcome.error())) return tl::unexpected(outcome.error());
  if (!outcome) return outcome.error().text;
  append_lines(round.lines, changes);
  append_lines(round.lines, outcome->lines);
  return "";
}

// ---------------------------------------------------------------- rollback requests
// Carries out a RollbackRequest.

namespace {

constexpr Milliseconds kRollbackRetryAfter = 2s;

}  // namespace

// An edit of this start stays, because it may restrict access.
ConfigService::FirstChanges ConfigService::with_rollback(FirstChanges first) {
  if (!configuration_.rollback) return first;
  const RollbackRequest request = *configuration_.rollback;
  BuiltConfig& in_force = configuration_.in_force;
  const auto stays = [&](const ItemEdit& edit) {
    const bool is_edited = std::ranges::count(lead_edits_, edit.name, &ItemEdit::name) > 0;
    const std::string note =
        is_edited ? edit.name + " has been edited." : owner_note(in_force.local->config, edit.name);
    if (!note.empty()) parts_.log->warn("not rolled back: {}", note);
    return !note.empty();
  };
  const ConfigHistory history(parts_.entries, in_force.contents);
  ConfigEntries entries = parts_.entries;
  for (const ConfigPut& put : first.puts) entries.apply(put);
  auto proposal = rollback_edits(request, history).and_then([&](std::vector<ItemEdit> edits) {
    std::erase_if(edits, stays);
    return propose_config({std::move(edits), request.author, parts_.runner.clock().now()},
                          in_force.local, ConfigHistory(entries, in_force.contents), in_force);
  });
  if (proposal && !request.force) {  // Messages may have arrived since the request.
    ChangeHarm harm(in_force.settings.config, proposal->built.settings.config, proposal->bridges);
    if (!harm.count_all(parts_.state).empty()) proposal = failure(join(harm.sentences(), " "));
  }
  if (!proposal) {
    end_rollback(proposal.error().text);
    return first;
  }
  std::swap(in_force, proposal->built);
  parts_.node.apply_new_config(nullptr);
  for (const auto* const part : {&proposal->change.blocks, &proposal->change.commit})
    first.puts.insert(first.puts.end(), part->begin(), part->end());
  if (!proposal->removed_users.empty())
    first.puts.push_back(begin_removal(entries, proposal->removed_users, false));
  lead_audits_.push_back(parts_.node.audit_of(*proposal));
  if (proposal->bridges) first.bridges = std::move(proposal->bridges);
  return first;
}

// If the primary does not respond, the request stays for the next attempt or for a takeover.
void ConfigService::send_rollback() {
  rollback_at_ = Instant::never();
  const auto job = [this,
                    request = *configuration_.rollback](const View& view) -> Result<std::string> {
    if (!view.in_force.settings.config.follower.of.empty()) return "This node is a follower.";
    const auto edits = rollback_edits(request, view.history);
    if (!edits) return edits.error().text;
    if (edits->empty()) return "";
    Json arguments{{"version", request.version},
                   {"if_version", view.history.number()},
                   {"author", request.author}};
    if (request.force) arguments["force"] = true;
    const auto rows =
        forward_for_all_rows(parts_.node.pair()->forwarder(), "config rollback", arguments);
    if (rows) return "";
    if (is_refusal(rows.error())) return rows.error().text;
    return tl::unexpected(rows.error());
  };
  post<std::string>(job, [this](const Result<std::string>& refusal) {
    if (refusal) return end_rollback(*refusal);
    parts_.log->warn("the requested rollback is tried again: {}", refusal.error().text);
    rollback_at_ = parts_.runner.clock().now() + kRollbackRetryAfter;
  });
}

void ConfigService::end_rollback(const std::string& refusal) {
  const auto request = std::exchange(configuration_.rollback, std::nullopt);
  if (!request) return;
  if (refusal.empty()) {
    parts_.log->info("the rollback to version {} is done", request->version);
  } else {
    configuration_.refusal.reason =
        fmt::format("The rollback to version {} was cancelled. {}", request->version, refusal);
    configuration_.refusal.is_about_copies = false;
    parts_.log->error("{}", configuration_.refusal.reason);
  }
  worker_.post([this, path = configuration_.in_force.local->config.data_dir + kRollbackFile] {
    std::error_code error;
    std::filesystem::remove(path, error);
    if (error) parts_.log->error("{} cannot be deleted: {}", path, error.message());
  });
}

}  // namespace tandemq
