#include "broker/telemetry/problems.hpp"

#include "base/ip_address.hpp"
#include "base/shell_word.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace tandemq {
namespace {

constexpr Seconds kProblemReportInterval = 60s;

std::string_view cut_detail(ProblemKind kind, std::string_view text) {
  return has_trait(kind, kLongDetail) ? text.substr(0, 4 * Problems::kTextMax)
                                      : Problems::cut(text);
}

// Returns how long a new primary must look for an inherited problem before silence resolves it.
Seconds time_to_observe(ProblemKind kind) {
  constexpr Seconds kSlowestCheck = 90s;  // A client may take a minute to acknowledge a message.
  if (kind == ProblemKind::unacknowledged) return kSlowestCheck;
  return std::min(rule_of(kind).resolved_after, kSlowestCheck);
}

// Replaces the placeholders in a rule's text with the fields of the problem.
std::string fill(std::string_view words, const Problem& problem) {
  // A name that was cut could be that of another client.
  const auto whole = [](const std::string& name) -> std::string_view {
    return name.size() < Problems::kTextMax ? std::string_view(name) : "NAME";
  };
  const std::pair<std::string_view, std::string> fields[] = {
      {"{subject}", problem.subject},
      {"{address}", problem.address},
      {"{detail}", problem.detail},
      {"{other}", problem.other},
      {"{action}", problem.other.substr(0, problem.other.find(' '))},
      {"{subject word}", shell_word(whole(problem.subject))},
      {"{subject argument}", shell_argument(whole(problem.subject))},
      {"{detail argument}", shell_argument(whole(problem.detail))},
      {"{other argument}", shell_argument(whole(problem.other))}};
  std::string text;
  while (!words.empty()) {
    const auto field = std::find_if(std::begin(fields), std::end(fields),
                                    [&](const auto& one) { return words.starts_with(one.first); });
    if (field == std::end(fields)) {
      text.push_back(words.front());
      words.remove_prefix(1);
    } else {
      text += field->second;
      words.remove_prefix(field->first.size());
    }
  }
  return text;
}

Problem read_problem(Reader& reader) {
  Problem problem;
  problem.kind = problem_kind_of(reader.varint_bytes());
  for (std::string* text : {&problem.subject, &problem.address, &problem.detail, &problem.other})
    *text = cut_detail(problem.kind, reader.varint_bytes());
  problem.since.ms = static_cast<std::int64_t>(reader.u64());
  problem.last.ms = static_cast<std::int64_t>(reader.u64());
  problem.count = reader.varint();
  const std::uint8_t end = reader.u8();
  problem.resolved = end != 0;
  problem.may_persist = end == 2;
  problem.confirmed = true;
  return problem;
}

}  // namespace

std::string finding_of(const Problem& problem) {
  return fill(rule_of(problem.kind).finding, problem);
}

std::string remedy_of(const Problem& problem) {
  return fill(rule_of(problem.kind).remedy, problem);
}

bool is_about_machine(ProblemKind kind) {
  return has_trait(kind, kOfMachine);
}

std::string encode_problem(const Problem& problem) {
  std::string bytes;
  Writer writer(bytes);
  writer.varint_bytes(rule_of(problem.kind).name);
  for (const std::string* text :
       {&problem.subject, &problem.address, &problem.detail, &problem.other})
    writer.varint_bytes(*text);
  writer.u64(static_cast<std::uint64_t>(problem.since.ms));
  writer.u64(static_cast<std::uint64_t>(problem.last.ms));
  writer.varint(problem.count);
  writer.u8(!problem.resolved ? 0 : problem.may_persist ? 2 : 1);
  return bytes;
}

std::vector<Problem> decode_problems(ByteView bytes) {
  std::vector<Problem> all;
  for (Reader reader(bytes); reader.size() > 0;) {
    Problem problem = read_problem(reader);
    if (!reader.ok()) break;
    if (problem.kind != ProblemKind::count) all.push_back(std::move(problem));
  }
  return all;
}

std::string port_subject(std::string_view port) {
  return "port " + std::string(port);
}

std::vector<Problem> first_of_each_kind(const std::vector<Problem>& all) {
  constexpr std::size_t kMost = 3;
  std::vector<Problem> first;
  std::map<std::pair<ProblemKind, bool>, std::vector<std::size_t>> places;  // Indices into `first`.
  std::set<std::string> failing_ports;
  for (const Problem& one : all)
    if (one.kind == ProblemKind::handshakes_fail && one.is_open())
      failing_ports.insert(one.subject);
  for (const Problem& one : all) {
    if (has_trait(one.kind, kEffect)) continue;
    if (has_trait(one.kind, kOfHandshake) && failing_ports.contains(port_subject(one.detail)))
      continue;
    if (one.resolved && one.kind == ProblemKind::queue_near_limit)
      continue;  // It is full now, or empty.
    std::vector<std::size_t>& known = places[{one.kind, one.resolved}];
    if (known.size() == kMost) {
      ++first[known.back()].others;
    } else {
      known.push_back(first.size());
      first.push_back(one);
    }
  }
  return first;
}

void Problems::record(const ProblemObservation& observed, Instant now) {
  const ProblemRule& rule = rule_of(observed.kind);
  const auto kind = static_cast<std::size_t>(observed.kind);
  seen_[kind] += observed.count;
  Rows& rows = rows_[kind];
  const std::string_view subject = cut(observed.subject);
  auto found = rows.find(subject);
  if (found == rows.end()) {
    make_room(rows, false, now);
    found = rows.emplace(subject, Row{}).first;
    found->second.problem.kind = observed.kind;
    found->second.problem.subject = subject;
    found->second.window = now;
  }
  Row& row = found->second;
  Problem& problem = row.problem;
  if (rule.spacing > 0s && now - problem.last < rule.spacing) return;
  if (!problem.is_open()) {
    if (row.window_count == 0 || now - row.window > rule.within) {
      row.window = now;
      row.window_count = 0;
    }
    row.window_count += std::max<std::uint64_t>(observed.count, 1);
  }
  problem.address = cut(host_of(observed.address));
  problem.detail = cut_detail(observed.kind, observed.detail);
  problem.other = cut_detail(observed.kind, observed.other);
  problem.last = now;
  row.resolve_pending = false;
  const bool begins = !problem.is_open() && row.window_count >= rule.times;
  if (begins) {
    if (!problem.confirmed) make_room(rows, true, now);
    problem.is_copy = false;
    problem.confirmed = true;
    problem.resolved = false;
    problem.since = row.window;
    problem.count = row.window_count;
    row.window_count = 0;
    row.reported = Instant{};
  } else if (problem.confirmed) {
    problem.count += observed.count;
  }
  if (problem.confirmed) touch(row);
}

bool Problems::is_open(ProblemKind kind, std::string_view subject) const {
  const Rows& rows = rows_[static_cast<std::size_t>(kind)];
  const auto found = rows.find(cut(subject));
  return found != rows.end() && found->second.problem.is_open();
}

void Problems::end(ProblemKind kind, std::string_view subject) {
  Rows& rows = rows_[static_cast<std::size_t>(kind)];
  const auto found = rows.find(cut(subject));
  if (found == rows.end() || !found->second.problem.is_open()) return;
  found->second.problem.resolved = true;
  touch(found->second);
}

void Problems::resolve(ProblemKind kind, std::string_view subject) {
  Rows& rows = rows_[static_cast<std::size_t>(kind)];
  if (const auto found = rows.find(cut(subject)); found != rows.end())
    found->second.resolve_pending = true;
}

void Problems::reset_count(ProblemKind kind, std::string_view subject) {
  Rows& rows = rows_[static_cast<std::size_t>(kind)];
  if (const auto found = rows.find(cut(subject)); found != rows.end())
    found->second.window_count = 0;
}

std::vector<Problem> Problems::open(ProblemKind kind) const {
  std::vector<Problem> all;
  for (const auto& [subject, row] : rows_[static_cast<std::size_t>(kind)])
    if (row.problem.is_open()) all.push_back(row.problem);
  return all;
}

// Makes room for one more confirmed row, or for one more candidate.
void Problems::make_room(Rows& rows, bool confirmed, Instant now) {
  const auto is_other = [confirmed](const auto& one) {
    return one.second.problem.confirmed != confirmed;
  };
  const std::size_t most = confirmed ? kRowsMax : kCandidatesMax;
  if (rows.size() < most) return;
  const auto others = static_cast<std::size_t>(std::count_if(rows.begin(), rows.end(), is_other));
  if (rows.size() - others < most) return;
  // Half of the candidates go at once, so that a storm of them stays cheap. The most frequent and
  // the oldest stay, or a fleet with one fault would never be confirmed.
  if (!confirmed) {
    std::vector<Rows::iterator> candidates;
    for (auto row = rows.begin(); row != rows.end(); ++row)
      if (!is_other(*row)) candidates.push_back(row);
    const Seconds within = rule_of(rows.begin()->second.problem.kind).within;
    const auto rank = [&](Rows::iterator row) {
      const Milliseconds age = now - row->second.window;
      return std::pair(age > within ? 0 : row->second.window_count, age);
    };
    const auto middle = candidates.begin() + std::ssize(candidates) / 2;
    std::ranges::nth_element(candidates, middle, {}, rank);
    std::for_each(candidates.begin(), middle, [&](Rows::iterator row) { rows.erase(row); });
    return;
  }
  auto quietest = rows.end();
  for (auto row = rows.begin(); row != rows.end(); ++row)
    if (!is_other(*row) &&
        (quietest == rows.end() || row->second.problem.last < quietest->second.problem.last))
      quietest = row;
  rows.erase(quietest);
}

std::vector<Problems::Update> Problems::poll(Instant now) {
  std::vector<Update> updates;
  for (Rows& rows : rows_) {
    for (auto& [subject, row] : rows) {
      Problem& problem = row.problem;
      if (!problem.is_open()) continue;
      const ProblemRule& rule = rule_of(problem.kind);
      const bool is_covered = has_trait(rule.kind, kOfHandshake) &&
                              is_open(ProblemKind::handshakes_fail, port_subject(problem.detail));
      const bool is_logged =
          !has_trait(rule.kind, kEffect) && !has_trait(rule.kind, kLogsItself) && !is_covered;
      row.window = std::min(row.window, now);
      const bool has_looked = !problem.is_copy || now - row.window >= time_to_observe(rule.kind);
      if (row.resolve_pending || (has_looked && now - problem.last >= rule.resolved_after)) {
        problem.resolved = true;
        row.window = now;
        touch(row);
        if (is_logged) updates.push_back({Change::ended, problem});
      } else if (!is_logged) {
        row.reported = now;
      } else if (row.reported.ms == 0) {
        updates.push_back({Change::began, problem});
        row.reported = now;
      } else if (has_trait(rule.kind, kHidesConnections) &&
                 now - row.reported >= kProblemReportInterval && problem.last > row.reported) {
        updates.push_back({Change::continues, problem});
        row.reported = now;
      }
    }
  }
  return updates;
}

bool Problems::hides_connections(std::string_view client_id) const {
  return std::any_of(rows_.begin(), rows_.end(), [&](const Rows& rows) {
    if (rows.empty() || !has_trait(rows.begin()->second.problem.kind, kHidesConnections))
      return false;
    const auto found = rows.find(cut(client_id));
    if (found == rows.end()) return false;
    const Problem& problem = found->second.problem;
    return problem.is_open() && problem.count >= kShownLines;
  });
}

std::vector<Problem> Problems::list() const {
  std::vector<Problem> all;
  for (const Rows& rows : rows_)
    for (const auto& [subject, row] : rows)
      if (row.problem.confirmed) all.push_back(row.problem);
  // First open problems, the worst kind first; then closed ones, the latest first.
  std::stable_sort(all.begin(), all.end(), [](const Problem& a, const Problem& b) {
    if (a.resolved != b.resolved) return b.resolved;
    if (!a.resolved && a.kind != b.kind) return a.kind < b.kind;
    return a.last > b.last;
  });
  return all;
}

const Problem* Problems::worst_at(ProblemKind kind, std::string_view host) const {
  const Problem* worst = nullptr;
  for (const auto& [subject, row] : rows_[static_cast<std::size_t>(kind)])
    if (row.problem.address == host && (worst == nullptr || row.problem.count > worst->count))
      worst = &row.problem;
  return worst;
}

Problems::Counts Problems::open_counts() const {
  Counts counts{};
  for (std::size_t kind = 0; kind < kProblemKinds; ++kind)
    counts[kind] = static_cast<std::uint64_t>(
        std::count_if(rows_[kind].begin(), rows_[kind].end(),
                      [](const auto& one) { return one.second.problem.is_open(); }));
  return counts;
}

std::string Problems::take_unshared(std::size_t bytes_max) {
  std::string bytes;
  if (shared_ == changes_) return bytes;
  std::vector<const Row*> changed;
  for (const Rows& rows : rows_)
    for (const auto& [subject, row] : rows)
      if (row.changed > shared_) changed.push_back(&row);
  std::sort(changed.begin(), changed.end(),
            [](const Row* a, const Row* b) { return a->changed < b->changed; });
  for (const Row* row : changed) {
    if (bytes.size() >= bytes_max) return bytes;
    bytes += encode_problem(row->problem);
    shared_ = row->changed;
  }
  shared_ = changes_;  // Evicted rows have no changes to share.
  return bytes;
}

void Problems::apply_shared(ByteView bytes) {
  for (Problem& problem : decode_problems(bytes)) {
    problem.is_copy = true;
    Rows& rows = rows_[static_cast<std::size_t>(problem.kind)];
    if (!rows.contains(problem.subject)) make_room(rows, true, problem.last);
    Row& row = rows[problem.subject];
    row.reported = row.window = problem.last;
    if (problem.is_open()) {  // This node's own observation begins with its first poll().
      row.window = Instant::never();
      row.window_count = 0;
    }
    row.problem = std::move(problem);
    row.resolve_pending = false;
    touch(row);
  }
}

}  // namespace tandemq
