// Rehearses a failover on a pair that works: the leadership moves to the standby and back, while a
// Prober asks like a client. What it sees is judged by cli/drill.
#include "admin/commands/table.hpp"
#include "base/text.hpp"
#include "cli/drill.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/prober.hpp"
#include "cli/settings_source.hpp"
#include "cli/terminal.hpp"
#include "cli/wanted_state.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

using Steady = std::chrono::steady_clock;

constexpr Milliseconds kAnswerEvery = 5ms;
constexpr Milliseconds kServedTimeout = 10s;  // Of clients after a move; before one, a fifth.
constexpr Milliseconds kSettling = 1s;        // What is served for a moment only is not served.
constexpr Milliseconds kDrillResponseTimeout = 30s;
constexpr const char* kUsualTimeout = "5m";

class DrillRun {
 public:
  DrillRun(const std::string& socket, const Request& request, Milliseconds timeout)
      : client_(socket, std::min(timeout, kDrillResponseTimeout)),
        request_(request),
        timeout_(timeout),
        table_(request.command->columns, screen_of_output()) {}

  int run();

 private:
  Result<void> prepare();
  Result<void> there_and_back();
  Result<DrillLook> move(const WantedState& wanted, DrillMove& made);
  void end_probing(bool served, DrillMove& made);
  [[nodiscard]] AdminClient client_until(Steady::time_point deadline) const;
  [[nodiscard]] std::optional<DrillLook> observe(const WantedState& wanted,
                                                 Steady::time_point deadline) const;
  Result<void> compare(DrillLook& look);
  Result<std::uint64_t> tail_records() const;
  Result<bool> begin_probing();
  Steady::time_point take_answers(Steady::time_point from);
  void show(const std::vector<Json>& rows);

  const AdminClient client_;
  const Request& request_;
  const Milliseconds timeout_;
  RowTable table_;
  std::vector<DrillTarget> targets_;
  Drill drill_;
  std::uint64_t cut_before_ = 0;
  std::optional<Prober> prober_;
  // Of the move that is under way.
  Steady::time_point began_;
  std::uint64_t asked_before_ = 0;
  std::vector<Milliseconds> answer_times_;  // Since it began.
};

void progress(const std::string& text) {
  inform("drill: " + text);
}

void DrillRun::show(const std::vector<Json>& rows) {
  if (!request_.json) return print_text(table_.add(rows, {}));
  for (const Json& row : rows) say(json_text(row));
}

int DrillRun::run() {
  if (const auto ready = prepare(); !ready)
    return complain(kRefused, "No drill: " + ready.error().text);
  const auto done = there_and_back();
  if (!done) {
    const auto status = client_.ask("status");
    complain(kRefused, "The drill has failed: " + done.error().text);
    return complain(kRefused, after_failure(drill_.before.node,
                                            status ? std::optional(*status) : std::nullopt));
  }
  const DrillVerdict verdict = judge(drill_);
  show(rows_of(verdict));
  return verdict.troubles.empty() ? kDone : kRefused;
}

// Everything that can speak against it, before anything moves.
Result<void> DrillRun::prepare() {
  const auto status = client_.ask("status");
  if (!status) return failure(status.error().text);
  if (auto may = may_drill(*status); !may) return may;
  const auto settings = ask_settings(client_);
  if (!settings) return failure(settings.error().text);
  auto targets = drill_targets(settings->config, text_of(request_.arguments, "probe"));
  if (!targets) return tl::unexpected(targets.error());
  targets_ = std::move(*targets);
  const auto served = begin_probing();
  if (!served) return tl::unexpected(served.error());
  if (!*served) {
    std::string where;
    for (const DrillTarget& one : targets_)
      append_item(where, fmt::format("{}:{}", one.host, one.port), " or ");
    return failure(
        "no client is served at {} as seen from here. --probe=HOST:PORT,HOST:PORT names what "
        "clients connect to.",
        where);
  }
  prober_.reset();
  const auto cut = tail_records();
  if (!cut) return tl::unexpected(cut.error());
  cut_before_ = *cut;
  drill_.before = drill_look_of(*status);
  progress("comparing both nodes");
  if (auto compared = compare(drill_.before); !compared) return compared;
  if (drill_.before.digest != drill_.before.peer_digest)
    return failure("the nodes differ; the standby gets a full sync. Try again when it is in sync.");
  show(rows_of("before", drill_.before));
  return {};
}

Result<void> DrillRun::there_and_back() {
  progress("the leadership moves to " + drill_.before.peer);
  auto between = move({"insync", true}, drill_.there);
  if (!between) return tl::unexpected(between.error());
  drill_.between = *between;
  show(rows_of("switchover", drill_.before, drill_.there));
  show(rows_of("switched", drill_.between));

  progress("the leadership moves back to " + drill_.before.node);
  auto after = move({"primary", true}, drill_.back);
  if (!after) return tl::unexpected(after.error());
  drill_.after = *after;
  show(rows_of("switchback", drill_.between, drill_.back));
  progress("comparing both nodes");
  if (auto compared = compare(drill_.after); !compared) return compared;
  show(rows_of("after", drill_.after));
  const auto cut = tail_records();
  if (!cut) return tl::unexpected(cut.error());
  drill_.cut_off = *cut - std::min(*cut, cut_before_);
  return {};
}

// Asked of this node, whether it leads or not; it comes back when the pair is as wanted.
Result<DrillLook> DrillRun::move(const WantedState& wanted, DrillMove& made) {
  if (const auto begun = begin_probing(); !begun) return tl::unexpected(begun.error());
  answer_times_.clear();
  asked_before_ = prober_->asked();
  began_ = Steady::now();
  const auto moved = client_.ask("switchover");
  if (!moved) return failure(moved.error().text);
  const Steady::time_point moved_at = Steady::now();
  made.to = text_of(*moved, "to");
  made.term = moved->value("term", std::uint64_t{0});
  made.lsn = moved->value("lsn", std::uint64_t{0});
  made.took = Milliseconds(moved->value("took_ms", std::int64_t{0}));
  progress(made.to + " leads; waiting for clients and for the pair to be in sync");
  const Steady::time_point deadline = moved_at + timeout_;
  bool served = false;
  std::optional<DrillLook> look;
  while (!look || prober_) {
    if (prober_) {
      served = take_answers(began_) >= moved_at || served;
      if (Steady::now() - moved_at >= (served ? kSettling : std::min(kServedTimeout, timeout_)))
        end_probing(served, made);
    }
    if (!look && (look = observe(wanted, deadline)))
      made.sync_time = std::chrono::floor<Milliseconds>(Steady::now() - moved_at);
    if (!look && Steady::now() >= deadline)
      return failure("the pair was not in sync again within {} ms.", timeout_.count());
    std::this_thread::sleep_for(kAdminPollInterval);
  }
  return *look;
}

void DrillRun::end_probing(bool served, DrillMove& made) {
  take_answers(began_);
  if (served)
    made.gap =
        longest_gap(answer_times_, 0ms, std::chrono::floor<Milliseconds>(Steady::now() - began_));
  made.probes = prober_->asked() - asked_before_;
  made.answered = answer_times_.size();
  prober_.reset();
}

AdminClient DrillRun::client_until(Steady::time_point deadline) const {
  return AdminClient(
      client_.socket_path(),
      std::max(std::chrono::floor<Milliseconds>(deadline - Steady::now()), kAdminPollInterval));
}

std::optional<DrillLook> DrillRun::observe(const WantedState& wanted,
                                           Steady::time_point deadline) const {
  const auto status = client_until(deadline).ask("status");
  if (!status || !meets(*status, wanted)) return std::nullopt;
  return drill_look_of(*status);
}

// Whether a client is served.
Result<bool> DrillRun::begin_probing() {
  prober_.emplace();
  if (auto started = prober_->start(targets_); !started) return tl::unexpected(started.error());
  const Milliseconds limit = std::min(kServedTimeout / 5, timeout_);
  const Steady::time_point begin = Steady::now();
  Steady::time_point asked{};
  while (asked < begin && Steady::now() - begin < limit) {
    std::this_thread::sleep_for(kAnswerEvery);
    asked = std::max(asked, take_answers(begin));
  }
  return asked >= begin;
}

// Returns when the last one of those that were answered was asked.
Steady::time_point DrillRun::take_answers(Steady::time_point from) {
  Steady::time_point last{};
  for (const Prober::Answer& answer : prober_->take()) {
    last = std::max(last, answer.asked);
    answer_times_.push_back(
        std::max(0ms, std::chrono::floor<Milliseconds>(answer.answered - from)));
  }
  return last;
}

// A standby that has just been admitted may be asked for something else still.
Result<void> DrillRun::compare(DrillLook& look) {
  const Steady::time_point deadline = Steady::now() + timeout_;
  const auto verified = poll_until(timeout_, [&] { return client_until(deadline).ask("verify"); });
  if (!verified) return failure(verified.error().text);
  look.digest = text_of(*verified, "local_digest");
  look.peer_digest = text_of(*verified, "peer_digest");
  return {};
}

Result<std::uint64_t> DrillRun::tail_records() const {
  const auto rows = client_.ask_rows("diverged list");
  if (!rows) return failure(rows.error().text);
  std::uint64_t records = 0;
  for (const Json& row : *rows) records += row.value("records", std::uint64_t{0});
  return records;
}

}  // namespace

int run_drill(const AdminClient& client, const Request& request) {
  const auto timeout =
      parse_duration(request.arguments.value("timeout", std::string(kUsualTimeout)));
  if (!timeout) return complain(kWrongUse, timeout.error().text);
  return DrillRun(client.socket_path(), request, *timeout).run();
}

}  // namespace tandemq
