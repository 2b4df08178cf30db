#include "broker/diagnostics/problem_history.hpp"

#include "base/fmt.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq {
namespace {

// Returns whether the problem is observed by its subject, a node, and ends with that node's
// process.
bool stays_on_node(ProblemKind kind) {
  return is_about_machine(kind) || kind == ProblemKind::no_primary;
}

// Returns how long a new Node needs to find a problem of its machine.
Milliseconds time_to_find_again(ProblemKind kind) {
  if (has_trait(kind, kTrend)) return 11min;
  return 15s;
}

bool records_start(const Problem& problem, const ProblemHistory::Observer& observer) {
  if (stays_on_node(problem.kind)) return problem.subject == observer.node;
  return !problem.is_copy && (observer.leads || has_trait(problem.kind, kSeenLocally));
}

// Returns whether the finding is about the standby. Such a finding also ends when the standby
// disconnects or takes over, so its end is no proof of a repair.
bool ends_with_standby(const Problem& problem, std::string_view node) {
  return has_trait(problem.kind, kOfStandby) ||
         (problem.kind == ProblemKind::port_blocked && problem.subject != node) ||
         (problem.kind == ProblemKind::doctor &&
          !problem.subject.starts_with(fmt::format("{} (", node)));
}

timeline::Entry problem_entry(timeline::Kind kind, Problem problem,
                              const ProblemHistory::Observer& observer) {
  problem.since += -observer.ahead;
  problem.last += -observer.ahead;
  problem.resolved = kind == timeline::Kind::resolved;
  const char* const end = problem.may_persist
                              ? "No longer reported (fixed, or the standby left or took over): "
                              : "Resolved: ";
  return {.at = observer.now - observer.ahead,
          .kind = kind,
          .subject = problem.subject,
          .code = std::string(rule_of(problem.kind).name),
          .text = (problem.resolved ? end : "") + finding_of(problem),
          .data = encode_problem(problem)};
}

// Pairs the starts of problems with their ends.
class EpisodeReader {
 public:
  void add_problem(Problem problem, const std::string& node, Instant at) {
    const Key key(problem.kind, problem.subject);
    if (const auto found = open_.find(key); found != open_.end()) {
      if (continues(found->second, problem)) {
        problem.since = std::min(problem.since, found->second.problem.since);
      } else {
        interrupt(found->second);
      }
      open_.erase(found);
    }
    if (problem.resolved) {
      episodes_.push_back({std::move(problem), at});
    } else {
      open_.emplace(key, Unended{std::move(problem), node, at});
    }
  }

  // A problem is in the memory of its holder. Only a standby that takes over inherits it.
  void add_role(const timeline::Entry& entry, Instant at) {
    const std::string& code = entry.code;
    const bool leads = code == "took_over" || code == "serves";
    const bool forgets =
        code == "started" || code == "rejoins" || code == "handed_over" || code == "stepped_down";
    if (code == "standby") standbys_.insert(entry.node);
    if (!leads && !forgets) return;
    const bool inherits = standbys_.erase(entry.node) > 0;
    for (auto& [key, one] : open_) {
      if (!one.lost_at.is_never()) continue;
      one.known_at = at;
      const bool is_local = stays_on_node(key.first);
      if (forgets) {
        if (entry.node == one.holder && code == "started") one.lost_at = at;
      } else if (!is_local) {
        one.holder = entry.node;
        if (!inherits) one.lost_at = at;
      }
    }
  }

  std::vector<ProblemEpisode> finish(const std::vector<Problem>& current, std::string_view peer) {
    for (Problem problem : current) {
      const auto found = open_.find({problem.kind, problem.subject});
      const bool is_known = found != open_.end() && continues(found->second, problem);
      if (is_known) {
        problem.since = std::min(problem.since, found->second.problem.since);
        open_.erase(found);
      }
      if (is_known || !problem.resolved)
        episodes_.push_back({problem, problem.resolved ? problem.last : Instant::never()});
    }
    for (const auto& [key, one] : open_) {
      if (one.holder == peer && one.lost_at.is_never() && stays_on_node(key.first)) {
        episodes_.push_back({one.problem});
      } else {
        interrupt(one);
      }
    }
    std::ranges::stable_sort(episodes_, {}, [](const auto& one) { return one.problem.since; });
    return std::move(episodes_);
  }

 private:
  using Key = std::pair<ProblemKind, std::string>;
  struct Unended {
    Problem problem;
    std::string holder;
    Instant known_at{};  // The time of its entry, or of the last change of role since.
    Instant lost_at = Instant::never();
  };

  static bool continues(const Unended& earlier, const Problem& later) {
    return later.since < earlier.lost_at;
  }

  void interrupt(const Unended& one) {
    episodes_.push_back({one.problem, one.lost_at.is_never() ? one.known_at : one.lost_at, true});
    episodes_.back().problem.resolved = true;
  }

  std::map<Key, Unended> open_;
  std::set<std::string> standbys_;
  std::vector<ProblemEpisode> episodes_;
};

}  // namespace

ProblemHistory::Start ProblemHistory::OfKind::admit(Instant now) {
  if (rested_at - now <= (kBurst - 1) * kInterval) {
    rested_at = std::max(rested_at, now) + kInterval;
    return Start::recorded;
  }
  ++summed;
  summed_since = std::min(summed_since, now);
  return Start::summed;
}

std::vector<timeline::Entry> ProblemHistory::poll(const Problems& problems,
                                                  const Observer& observer) {
  std::vector<timeline::Entry> entries;
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const auto kind = static_cast<ProblemKind>(i);
    OfKind& state = kinds_[i];
    std::vector<Problem> open = problems.open(kind);
    for (auto one = state.open.begin(); one != state.open.end();) {
      Known& known = one->second;
      if (known.awaited_until.is_never())
        known.awaited_until = observer.now + time_to_find_again(kind);
      const bool came_true = problems.has_come_true(kind, one->first);
      if (problems.is_open(kind, one->first) ||
          (observer.now < known.awaited_until && !came_true)) {
        ++one;
        continue;
      }
      const bool is_inherited = observer.leads && known.problem.is_copy && !stays_on_node(kind);
      if (known.start == Start::recorded || is_inherited) {
        const bool is_displaced = open.size() == Problems::kRowsMax;
        known.problem.may_persist = is_displaced || ends_with_standby(known.problem, observer.node);
        entries.push_back(problem_entry(timeline::Kind::resolved, known.problem, observer));
        if (is_displaced)
          entries.back().text = "Displaced by newer ones of its kind: " + finding_of(known.problem);
        if (came_true) {
          entries.back().kind = timeline::Kind::problem;  // Its data still end the episode.
          entries.back().text = "This warning has come true: " + finding_of(known.problem);
        }
      }
      one = state.open.erase(one);
    }
    for (Problem& problem : open) {
      Known& known = state.open[problem.subject];
      known.problem = std::move(problem);
      known.awaited_until = {};
      if (known.start != Start::not_ours || !records_start(known.problem, observer)) continue;
      known.start = state.admit(observer.now);
      if (known.start == Start::recorded)
        entries.push_back(problem_entry(timeline::Kind::problem, known.problem, observer));
    }
    if (observer.now < state.summed_since + kInterval) continue;
    entries.push_back(
        {.at = std::exchange(state.summed_since, Instant::never()) - observer.ahead,
         .last = observer.now - observer.ahead,
         .kind = timeline::Kind::problem,
         .code = std::string(rule_of(kind).name),
         .text = fmt::format("Further problems of the kind '{}' began.", rule_of(kind).name),
         .count = std::exchange(state.summed, 0U)});
  }
  return entries;
}

void ProblemHistory::on_problems_lost() {
  for (OfKind& state : kinds_) {
    std::erase_if(state.open,
                  [](const auto& row) { return !stays_on_node(row.second.problem.kind); });
    for (auto& [subject, known] : state.open) known.awaited_until = Instant::never();
  }
}

std::vector<ProblemEpisode> problem_episodes(const std::vector<timeline::Entry>& entries,
                                             const std::vector<Problem>& current,
                                             std::string_view peer, Milliseconds ahead) {
  EpisodeReader reader;
  for (const timeline::Entry& entry : entries) {
    if (entry.kind == timeline::Kind::role) {
      reader.add_role(entry, entry.at + ahead);
      continue;
    }
    for (Problem& problem : decode_problems(entry.data)) {
      problem.since += ahead;
      problem.last += ahead;
      reader.add_problem(std::move(problem), entry.node, entry.at + ahead);
    }
  }
  return reader.finish(current, peer);
}

}  // namespace tandemq
