#include "server/alert/alert_rules.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "failover/rules.hpp"

#include <algorithm>

namespace tandemq {
namespace {

using Standing = AlertFacts::Standing;

constexpr std::size_t kClientsNamed = 5;

// Returns how long a problem must last before it is an alert.
Milliseconds alert_delay(ProblemKind kind, const AlertConfig& config) {
  if (has_trait(kind, kWarnsOfLoss) || kind == ProblemKind::queue_full) return 0ms;
  // With the default delay, a second run of the doctor confirms the warning first.
  if (kind == ProblemKind::doctor) return 3 * config.delay;
  if (!has_trait(kind, kUrgent)) return config.delay;
  return std::min<Milliseconds>(config.delay, AlertRules::kUrgentDelay);
}

Alert alert_of(const Problem& problem) {
  return {Alert::Event::problem, std::string(rule_of(problem.kind).name), problem.subject,
          finding_of(problem), remedy_of(problem)};
}

Alert alert_of_clients(const std::vector<Problem>& all) {
  Alert alert = alert_of(all.front());
  if (all.size() == 1) return alert;
  std::vector<std::string_view> subjects;
  for (const Problem& one : all) subjects.push_back(one.subject);
  alert.finding = fmt::format("{}. For example, {}: {}", join(subjects, ", ", kClientsNamed),
                              alert.subject, alert.finding);
  alert.subject =
      fmt::format("{}{} clients", all.size(), all.size() < Problems::kRowsMax ? "" : " or more");
  return alert;
}

Alert resolved(Alert alert) {
  alert.event = Alert::Event::resolved;
  alert.remedy.clear();
  return alert;
}

}  // namespace

std::string failover_reason(const std::deque<failover::RoleEvent>& events, std::string_view offer) {
  using failover::Event;
  const failover::RoleEvent* promoted = nullptr;
  for (auto one = events.rbegin(); one != events.rend(); ++one) {
    if (one->from.empty()) break;  // The process has started.
    if (promoted == nullptr && one->to == name_of(failover::Role::promoting)) promoted = &*one;
    if (promoted == nullptr) continue;
    if (one->event == name_of(Event::serving)) break;  // This node was the last primary itself.
    if (one->event != name_of(Event::following)) continue;
    if (promoted->event != name_of(Event::handed_over)) return promoted->why;
    if (offer.empty()) break;
    return fmt::format("the primary has handed over, because it could not serve clients ({})",
                       offer);
  }
  return {};
}

std::optional<AlertMessage> AlertRules::poll(const AlertConfig& config, const AlertFacts& facts,
                                             const Problems& problems) {
  watch_pair(facts);
  watch_problems(config, facts, problems);
  const bool leads = facts.standing == Standing::leads;
  // The process may end soon, and the next primary assumes that the alerts have been sent.
  if (std::exchange(led_, leads) && !leads) is_urgent_ = true;
  if (next_.alerts.empty()) is_urgent_ = false;
  if (next_.alerts.empty() || !take_turn(facts.steady)) return std::nullopt;
  warnings_.clear();
  is_urgent_ = false;
  next_.node = facts.node;
  next_.at = facts.wall;
  return std::exchange(next_, {});
}

// Returns whether `next_` may be sent now, and if so counts the message against a rate limit. Each
// kind of warning has its own limit, so that warnings and failovers never delay each other.
bool AlertRules::take_turn(Instant now) {
  const auto take = [now](Instant& next_at, int burst) {
    if (now < next_at - (burst - 1) * kInterval) return false;
    next_at = std::max(next_at, now) + kInterval;
    return true;
  };
  if (take(next_at_, is_urgent_ ? kUrgentBurst : 1)) return true;
  return std::ranges::any_of(
      warnings_, [&](ProblemKind kind) { return take(next_warning_at_[kind], kUrgentBurst); });
}

void AlertRules::watch_pair(const AlertFacts& facts) {
  if (!facts.outage.empty())
    add({Alert::Event::outage,
         {},
         facts.node,
         facts.outage,
         "Run 'tandemqctl events' to see what led to it, and which clients are back."},
        facts, true);
  if (!facts.failover.empty()) {
    add({Alert::Event::failover,
         {},
         facts.node,
         fmt::format("Node {} is now the primary: {}.", facts.node, facts.failover),
         "Check the other node. Until it is back in sync, another failure stops the service."},
        facts, true);
    awaits_whole_ = true;
    whole_since_ = Instant::never();
  }
  // A node that has handed over because of a fault reports that fault only after a grace period.
  constexpr Milliseconds kFaultReportedWithin = 4s;
  whole_since_ = facts.is_whole ? std::min(whole_since_, facts.steady) : Instant::never();
  const Instant settled_at = whole_since_ + (facts.follows_fault ? kFaultReportedWithin : 0ms);
  if (facts.steady >= settled_at && std::exchange(awaits_whole_, false))
    add({Alert::Event::whole, {}, facts.node, "Both nodes are running and in sync."}, facts, true);

  if (facts.standing == Standing::aside) return;
  const bool is_lost = facts.standing == Standing::lost;
  lost_at_ = is_lost ? std::min(lost_at_, facts.steady) : Instant::never();
  const bool is_due = is_lost && (has_announced_loss_ || facts.steady - lost_at_ >= kUrgentDelay);
  if (std::exchange(has_announced_loss_, is_due) == is_due) return;
  const Alert loss{Alert::Event::problem, std::string(rule_of(ProblemKind::no_primary).name),
                   facts.node, "Sees no primary, and serves no clients itself.",
                   facts.advice.empty() ? "Run 'tandemqctl status' on both nodes." : facts.advice};
  add(is_due ? loss : resolved(loss), facts, true);
}

// Adds those of the `open` problems of one kind that are alerts, or are due to become one.
void AlertRules::find_present(const AlertConfig& config, const AlertFacts& facts,
                              const std::vector<Problem>& open, Present& present) const {
  const ProblemKind kind = open.front().kind;
  const Milliseconds delay = alert_delay(kind, config);
  // Without a primary, a standby's copy ages although nobody announces it.
  const bool may_begin = is_about_machine(kind) || facts.standing == Standing::leads ||
                         facts.standing == Standing::follows;
  const auto is_due = [&](const Problem& one) {
    return may_begin && facts.log_time - one.since >= delay;
  };
  if (has_trait(kind, kOfDevice)) {
    const Key key(kind, "");
    // The alert ends at half the threshold, so that one client cannot switch it on and off.
    const bool holds = announced_.contains(key) ? open.size() > config.min_clients / 2
                                                : std::ranges::count_if(open, is_due) >=
                                                      std::int64_t{config.min_clients};
    if (holds && config.min_clients > 0) present.emplace(key, alert_of_clients(open));
    return;
  }
  for (const Problem& one : open) {
    // Both nodes report data that are set aside, because either may be down.
    const bool is_for_both = kind == ProblemKind::set_aside || kind == ProblemKind::deleted_user;
    if (is_about_machine(kind) && one.subject != facts.node && !is_for_both) continue;
    Key key(kind, one.subject);
    if (is_due(one) || announced_.contains(key)) present.emplace(std::move(key), alert_of(one));
  }
}

void AlertRules::watch_problems(const AlertConfig& config, const AlertFacts& facts,
                                const Problems& problems) {
  const bool leads = facts.standing == Standing::leads;
  Present present;
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const auto kind = static_cast<ProblemKind>(i);
    // watch_pair() reports these two.
    const bool is_covered = kind == ProblemKind::no_primary ||
                            (kind == ProblemKind::no_standby && (awaits_whole_ || !leads));
    if (is_covered || has_trait(kind, kEffect)) continue;
    if (const std::vector<Problem> open = problems.open(kind); !open.empty())
      find_present(config, facts, open, present);
  }
  const Milliseconds quiet = std::min<Milliseconds>(config.delay, kQuietMax);
  for (auto entry = announced_.begin(); entry != announced_.end();) {
    const ProblemKind kind = entry->first.first;
    Announced& one = entry->second;
    const bool was_gone = !one.gone_at.is_never();
    const bool has_come_true = problems.has_come_true(kind, entry->first.second);
    const bool is_gone = !present.contains(entry->first) && !has_come_true;
    one.gone_at = is_gone ? std::min(one.gone_at, facts.steady) : Instant::never();
    const bool is_ours = leads || is_about_machine(kind);
    if (!is_gone || (is_ours && facts.steady - one.gone_at < quiet)) {
      ++entry;
      continue;
    }
    // A primary that steps down cannot wait for quiet: its successor has forgotten the problem.
    if (is_ours || was_gone) add(resolved(one.alert), facts, false);
    entry = announced_.erase(entry);
  }
  for (const auto& [key, alert] : present) {
    const bool is_new = announced_.try_emplace(key, Announced{alert}).second;
    if (is_new && (leads || is_about_machine(key.first)))
      add(alert, facts, has_trait(key.first, kUrgent));
  }
}

void AlertRules::add(Alert alert, const AlertFacts& facts, bool is_urgent) {
  is_urgent_ = is_urgent_ || is_urgent;
  const ProblemKind kind = problem_kind_of(alert.kind);
  const bool is_first_warning = alert.event == Alert::Event::problem &&
                                has_trait(kind, kWarnsOfLoss) && warnings_.insert(kind).second;
  if (!is_urgent && !is_first_warning && next_.alerts.size() >= kAlertsMax) {
    ++next_.omitted;
    return;
  }
  alert.at = facts.wall;
  next_.alerts.push_back(std::move(alert));
}

}  // namespace tandemq
