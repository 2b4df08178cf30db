// ConfigService: applies the files that config.managed lists. Each group of files becomes a version
// of its own, so that a mistake in the ACL does not hold back the removal of a user.
#include "admin/commands/harm.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "node/config_service.hpp"

#include <algorithm>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

namespace tandemq {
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
  // The refusal that asked to confirm this harm did not mention the managed files.
  const auto is_harm = [](const std::string& line) { return line.starts_with(kHarmPrefix); };
  if (std::ranges::any_of(lines, is_harm)) force = false;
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
  for (const Lines* const part : {&changes, &outcome->lines})
    round.lines.insert(round.lines.end(), part->begin(), part->end());
  return "";
}

}  // namespace tandemq
