#include "daemon/node/problem_log.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/lifetime.hpp"
#include "base/text.hpp"
#include "base/version.hpp"
#include "server/pair/peer_status_exchange.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {
namespace {

// Per poll. One failed switch can affect every client.
constexpr std::size_t kProblemLinesMax = 20;
constexpr Milliseconds kCommitCheckInterval = 10s;
constexpr Milliseconds kSlowCommit = 100ms;  // On average.
constexpr std::uint64_t kCommitsMin = 5;     // Fewer give no useful average.
constexpr Milliseconds kBehindMax = 20s;     // A standby that restarts is back in sync sooner.
constexpr Milliseconds kSteadySync = 10s;    // The time in sync after which setbacks are forgotten.
constexpr unsigned kSetbacksMax = 3;         // One failure causes up to two.
constexpr Milliseconds kFollowerBehind = 60s;

// Records a problem of this kind for each subject with a detail, and resolves all others.
void note_subjects(Problems& problems, ProblemKind kind,
                   const std::map<std::string, std::string>& details, Instant now) {
  for (const Problem& problem : problems.open(kind)) problems.resolve(kind, problem.subject);
  for (const auto& [subject, detail] : details) {
    if (detail.empty()) {
      problems.reset_count(kind, subject);
    } else {
      problems.record({kind, subject, {}, detail, {}, 0}, now);
    }
  }
}

// Records the ways in which a failover to the connected standby would change the service.
void note_differences(Problems& problems, const PairStatus& pair, Instant now) {
  const PeerStatus& peer = pair.peer;
  const auto note = [&](ProblemKind kind, bool holds, const std::string& detail) {
    note_subjects(problems, kind, {{peer.node, peer.connected && holds ? detail : ""}}, now);
  };
  std::vector<std::string> settings = peer.different_settings;
  const bool modes_differ = std::erase(settings, "replication.mode") > 0;
  note(ProblemKind::modes_differ, modes_differ, std::string(pair.replication.mode));
  note(ProblemKind::settings_differ, !settings.empty(), join(settings));
  const std::string version = peer.version.value_or("");
  note(ProblemKind::versions_differ, version != kVersion, version);
  const Milliseconds apart = std::chrono::abs(peer.clock_offset);
  note(ProblemKind::clocks_differ, apart >= kClockOffsetWarning,
       format_duration(apart) + (peer.clock_offset > 0ms ? " ahead of" : " behind"));
  note(ProblemKind::vip_on_standby, peer.vip_assigned == true, pair.vip_address);
  note(ProblemKind::standby_bridge, !pair.unreachable_sites.empty(),
       join(pair.unreachable_sites, "; "));
}

// Records a witness that does not work, or else any other reason why `node` could not serve alone.
void note_dependence(Problems& problems, const std::string& node, const PairStatus& pair,
                     Instant now) {
  std::string fault = pair.witness ? pair.witness->problem : "";
  if (pair.witness && !pair.witness->available && fault.empty()) fault = "it does not respond";
  note_subjects(problems, ProblemKind::witness_down, {{node, fault}}, now);
  const bool depends = fault.empty() && pair.peer.in_sync && !pair.failover.serves_if_peer_dies;
  note_subjects(problems, ProblemKind::needs_standby,
                {{node, depends ? pair.failover.if_peer_dies : ""}}, now);
}

void note_standby(Problems& problems, const PeerStatus& peer, Instant now) {
  // After a switchover, the rows of the old primary name this node.
  for (const Problem& one : problems.open(ProblemKind::no_standby))
    problems.resolve(ProblemKind::no_standby, one.subject);  // Unless it is seen again below.
  if (peer.connected) return;
  const std::string prefix = fmt::format("'{}' cannot be reached: ", peer.address);
  std::string reason = peer.problem.empty() ? "it does not respond" : peer.problem;
  // The row has the address already.
  for (const std::string& named : {prefix, peer.address + ": "})
    if (const std::size_t at = reason.rfind(named); at != reason.npos)
      reason.erase(0, at + named.size());
  problems.record({ProblemKind::no_standby, peer.address, {}, reason}, now);
}

void note_followers(Problems& problems, const PairStatus& pair, Instant now) {
  bool connected = false;
  for (const FollowerStatus& one : pair.followers) {
    connected = connected || one.connected;
    if (one.promoted_in_term != 0) {
      problems.record({ProblemKind::two_primary_sites, one.node, {}, one.address}, now);
    } else if (one.lag_time >= kFollowerBehind) {
      const std::string lacks =
          fmt::format("{} records of the last {}", one.lag_records, format_duration(one.lag_time));
      problems.record({ProblemKind::follower_lagging, one.node, {}, lacks}, now);
    }
  }
  if (pair.follower_listen.empty() || connected) return;
  if (pair.followers.empty()) {
    // A new primary has not seen the end of its predecessor's problems with a follower.
    for (const Problem& lag : problems.open(ProblemKind::follower_lagging))
      if (lag.is_copy) problems.record({lag.kind, lag.subject, {}, lag.detail, {}, 0}, now);
    std::string subject = pair.follower_listen;
    for (const Problem& absence : problems.open(ProblemKind::follower_disconnected))
      if (absence.is_copy) subject = absence.subject;
    return problems.record({ProblemKind::follower_disconnected,
                            subject,
                            {},
                            "none has connected since this node became the primary"},
                           now);
  }
  const FollowerStatus& last = pair.followers.front();
  problems.record({ProblemKind::follower_disconnected,
                   last.node,
                   {},
                   fmt::format("it was last seen {} ago", format_duration(last.seen_ago))},
                  now);
}

}  // namespace

std::string line_of(const Problem& problem) {
  return fmt::format("{}: {} {}", problem.subject, finding_of(problem), remedy_of(problem));
}

void note_disk(Problems& problems, const Config& config, Instant now) {
  problems.record({ProblemKind::disk_full, config.node_id, {}, config.data_dir, {}, 0}, now);
}

void note_damage(Problems& problems, const Config& config, const std::string& damage, Instant now) {
  if (damage.empty()) return problems.end(ProblemKind::store_damaged, config.node_id);
  const std::string_view remedy =
      has_remote_node(config)
          ? "The node repairs itself from the other node, which must be running"
          : "If the error persists, restore a backup, or restart once with 'store.on_damage = "
            "quarantine' (or the option --repair), which drops only the damaged data";
  problems.record({ProblemKind::store_damaged, config.node_id, {}, damage, remedy, 0}, now);
}

void note_waiting(Problems& problems, const std::string& node, const std::string& waits,
                  Instant now) {
  // "This node sees no primary. If the other node ...: run 'tandemqctl promote' here."
  const std::size_t end = waits.find_first_of(".:");
  if (end == std::string::npos || end + 1 == waits.size())  // Nothing, or nothing to do.
    return problems.end(ProblemKind::no_primary, node);
  const std::string reason = waits.substr(0, end);
  const std::string remedy = waits.substr(end + 2, waits.size() - end - 3);
  problems.record({ProblemKind::no_primary, node, {}, reason, remedy, 0}, now);
}

void note_condition(Problems& problems, ProblemKind kind, const std::string& node,
                    const std::string& detail, Instant now) {
  if (detail.empty()) return problems.end(kind, node);
  problems.record({kind, node, {}, detail, {}, 0}, now);
}

// Without a primary, no_primary names the cause.
void note_relay(Problems& problems, const std::string& node, const PairStatus& pair, Instant now) {
  const bool follows = pair.relay && pair.peer.role == "primary";
  note_condition(problems, ProblemKind::relay_failed, node, follows ? pair.relay->problem : "",
                 now);
}

void note_duplicates(Problems& problems, const std::string& node, const PairStatus& pair,
                     Instant now) {
  std::string claims;
  const auto add = [&claims](const auto& other) {
    if (!other.duplicate.empty())
      append_item(claims, fmt::format("node '{}', from {}", other.node, other.duplicate), "; ");
  };
  add(pair.peer);
  std::ranges::for_each(pair.followers, add);
  note_condition(problems, ProblemKind::duplicate_node, node, claims, now);
}

void note_standby_sinks(Problems& problems, const std::string& node, const SinkProblems& sinks,
                        Instant now) {
  for (const Problem& one : problems.open(ProblemKind::standby_sink))
    if (!sinks.contains(one.subject)) problems.end(one.kind, one.subject);
  for (const auto& [client_id, detail] : sinks)
    problems.record({ProblemKind::standby_sink, client_id, {}, detail, node, 0}, now);
}

void note_certificates(Problems& problems, const std::vector<CertificateStats>& certificates,
                       Instant now) {
  for (const CertificateStats& one : certificates) {
    if (one.expires_in <= 0s) {
      problems.record({ProblemKind::certificate_expired, one.listener, {}, {}, {}, 0}, now);
    } else if (one.expires_in < renewal_period(one.validity)) {
      const std::string left = format_duration(one.expires_in);
      problems.record({ProblemKind::certificate_expiring, one.listener, {}, left, {}, 0}, now);
    }
  }
}

void note_nodes(Problems& problems, const std::string& node, const PairStatus& pair, Instant now) {
  const failover::Verdict& verdict = pair.failover.verdict;
  note_condition(problems, ProblemKind::unreachable, node, verdict.unreachable, now);
  note_condition(problems, ProblemKind::no_heartbeats, node,
                 pair.peer.connected ? pair.failover.silent_path : "", now);
  note_condition(problems, ProblemKind::keepalived_stuck, node,
                 pair.vip_assigned == true ? pair.keepalived_fault : "", now);
  const bool is_unchecked = pair.vip_report.fault == failover::VipReport::Fault::check_fails;
  note_condition(problems, ProblemKind::vip_unchecked, node,
                 is_unchecked ? pair.vip_report.problem : "", now);
  problems.end(ProblemKind::standby_not_ready, node);  // The row of the previous primary.
  if (verdict.state == failover::Verdict::State::blocked) {
    problems.record(
        {ProblemKind::standby_not_ready, pair.peer.node, {}, verdict.reason, verdict.remedy, 0},
        now);
  } else {
    problems.end(ProblemKind::standby_not_ready, pair.peer.node);
  }
  for (const Problem& one : problems.open(ProblemKind::two_primary_sites))
    problems.resolve(ProblemKind::two_primary_sites,
                     one.subject);  // Unless it is seen again below.
  if (pair.is_follower && !pair.other_primary.empty())
    problems.record({ProblemKind::two_primary_sites, pair.other_primary, {}, pair.peer.address},
                    now);
  problems.end(ProblemKind::relay_failed, node);
  note_standby_sinks(problems, pair.peer.node, pair.peer.sink_problems, now);
  note_followers(problems, pair, now);
  note_subjects(problems, ProblemKind::vip_conflict, pair.vip_conflicts, now);
  if (pair.is_follower) return;
  const PeerStatus& peer = pair.peer;
  note_standby(problems, peer, now);
  note_subjects(problems, ProblemKind::port_blocked,
                {{node, pair.blocked_ports}, {peer.node, peer.blocked_ports}}, now);
  note_differences(problems, pair, now);
  note_dependence(problems, node, pair, now);
}

void expire_copies(Problems& problems, Instant now) {
  constexpr Milliseconds kRenewalDelay = 30s;
  for (std::size_t kind = 0; kind < kProblemKinds; ++kind)
    for (const Problem& one : problems.open(static_cast<ProblemKind>(kind)))
      if (one.is_copy && now - one.last >= rule_of(one.kind).resolved_after + kRenewalDelay)
        problems.end(one.kind, one.subject);
}

void expire_on_standby(Problems& problems, Instant now) {
  for (const ProblemKind kind :
       {ProblemKind::http_flood, ProblemKind::console_login, ProblemKind::sign_on_refused,
        ProblemKind::port_blocked, ProblemKind::vip_conflict, ProblemKind::standby_behind,
        ProblemKind::modes_differ, ProblemKind::long_step, ProblemKind::certificate_expired,
        ProblemKind::certificate_expiring, ProblemKind::tls_file_expired,
        ProblemKind::tls_file_expiring})
    for (const Problem& one : problems.open(kind))
      if (one.last + rule_of(kind).resolved_after <= now) problems.end(kind, one.subject);
}

void ProblemLog::watch_standby(Problems& problems, const PairStatus& pair, Instant now) {
  if (pair.is_follower) return;
  const PeerStatus& peer = pair.peer;
  had_standby_ = had_standby_ || peer.connected;
  const Link link = !peer.connected ? Link::absent : peer.in_sync ? Link::in_sync : Link::behind;
  const Link before = std::exchange(link_, link);
  if (link != before) link_since_ = now;
  if (link < before) {
    setbacks_.first_at = std::min(setbacks_.first_at, now);
    setbacks_.recur = ++setbacks_.count >= kSetbacksMax && now - setbacks_.first_at >= kBehindMax;
  }
  if (link == Link::in_sync && now - link_since_ >= kSteadySync) setbacks_ = {};
  std::string detail;
  if (setbacks_.recur) {
    detail =
        fmt::format("it has lost its connection or dropped out of sync {} times", setbacks_.count);
  } else if (link == Link::behind && now - link_since_ >= kBehindMax) {
    detail = fmt::format("it has been out of sync for {} ({})", format_duration(now - link_since_),
                         pair.replication.phase);
  }
  const auto& leading = pair.replication.leading;
  if (!detail.empty() && leading && leading->hold_down_left >= 1s)
    detail += fmt::format("; it has caught up, and will be readmitted in {}",
                          format_duration(leading->hold_down_left));
  note_subjects(problems, ProblemKind::standby_behind, {{peer.node, detail}}, now);
}

void ProblemLog::poll(BrokerContext& context, const CommitTimings& timings, Instant now) {
  watch_.poll(context, now);
  check_commit_times(context, timings, now);
  log_sparkplug(context, now);
  report(context.telemetry.notes.problems.poll(now));
}

// Logs once per term: when all edge nodes are back, or soon after the wills of the missing ones.
void ProblemLog::log_sparkplug(const BrokerContext& context, Instant now) {
  constexpr Seconds kCatchUpTime = 5s;
  const SparkplugView& view = context.sparkplug;
  if (view.lost_count == 0 || summarised_term_at_ == context.telemetry.started_at) return;
  if (!view.missing.empty() && now < context.deadlines.wills_wait_until + kCatchUpTime) return;
  summarised_term_at_ = context.telemetry.started_at;
  (view.missing.empty() ? inform_ : warn_)("Sparkplug: " + takeover_summary(view));
}

void ProblemLog::check_commit_times(BrokerContext& context, const CommitTimings& timings,
                                    Instant now) {
  if (now - commits_at_ < kCommitCheckInterval) return;
  commits_at_ = now;
  const bool had_standby = std::exchange(had_standby_, false);
  const Histogram::Snapshot commits = timings.commit_ns.snapshot();
  const Histogram::Snapshot fsyncs = timings.fsync_ns.snapshot();
  const Sums was = std::exchange(before_, {commits.count, commits.sum, fsyncs.count, fsyncs.sum});
  const std::uint64_t count = commits.count - was.commits;
  if (count < kCommitsMin || commits.sum < was.commit_ns) return;
  const Milliseconds commit_time =
      std::chrono::floor<Milliseconds>(Nanoseconds((commits.sum - was.commit_ns) / count));
  if (commit_time < kSlowCommit) return;
  const Milliseconds fsync_time = std::chrono::floor<Milliseconds>(Nanoseconds(
      (fsyncs.sum - was.fsync_ns) / std::max<std::uint64_t>(1, fsyncs.count - was.fsyncs)));
  const bool disk = fsync_time * 2 > commit_time;
  const std::string took = fmt::format("{} ms", commit_time.count());
  const std::string reason =
      disk ? fmt::format("the disk of this node needs {} ms of them", fsync_time.count())
           : fmt::format("{}; the disk of this node needs {} ms of them",
                         had_standby ? "the standby confirms late" : "the broker is overloaded",
                         fsync_time.count());
  context.telemetry.notes.problems.record(
      {ProblemKind::slow_commit,
       disk || !had_standby ? context.policy.config.node_id : "standby",
       {},
       took,
       reason},
      now);
}

void ProblemLog::report(const std::vector<Problems::Update>& news) {
  for (std::size_t i = 0; i < std::min(news.size(), kProblemLinesMax); ++i) {
    const Problem& problem = news[i].problem;
    const std::string count = plural(problem.count, "time");
    switch (news[i].change) {
      case Problems::Change::began:
        warn_("problem: " + line_of(problem));
        break;
      case Problems::Change::continues:
        warn_(fmt::format("problem continues, {} so far: {}", count, line_of(problem)));
        break;
      case Problems::Change::ended:
        inform_(fmt::format("problem resolved, {} in {}: {}: {}", count,
                            format_duration(problem.last - problem.since), problem.subject,
                            finding_of(problem)));
        break;
    }
  }
  if (news.size() > kProblemLinesMax)
    warn_(fmt::format("{} more problems have begun or ended: see 'tandemqctl problems'",
                      news.size() - kProblemLinesMax));
}

}  // namespace tandemq
