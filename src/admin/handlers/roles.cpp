#include "admin/handlers/handlers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <thread>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kEventsShown = 20;
constexpr std::chrono::seconds kVerifyTimeout{25};  // tandemqctl has 30.
constexpr std::chrono::milliseconds kVerifyPollInterval{10};
constexpr std::chrono::seconds kWatchEvery{1};

Json to_json(const failover::RoleEvent& event) {
  Json json{{"at", event.at.ms},    {"term", event.term}, {"from", event.from},
            {"event", event.event}, {"to", event.to},     {"reason", event.why}};
  if (event.unserved_for) json["downtime_ms"] = event.unserved_for->count();
  return json;
}

// Whole numbers where they are large, so that a long list stays short.
Json number_of(float value) {
  constexpr float kHundred = 100;
  if (value >= kHundred) return static_cast<std::uint64_t>(value + 0.5F);
  return std::round(static_cast<double>(value) * kHundred) / kHundred;
}

Result<RowSource> list_samples(const CommandCallbacks& callbacks, const Json& arguments) {
  constexpr std::uint32_t kMinutes = 60;
  constexpr std::uint32_t kRows = 30;
  const auto samples = callbacks.samples(Minutes(arguments.value("minutes", kMinutes)),
                                         arguments.value("rows", kRows));
  if (!samples) return tl::unexpected(samples.error());
  std::vector<Json> rows;
  for (const Samples::Sample& sample : *samples) {
    Json& row = rows.emplace_back(Json{{"at", sample.at.ms}});
    for (std::size_t i = 0; i < sample.values.size(); ++i)
      row[std::string(Samples::kNames[i])] = number_of(sample.values[i]);
  }
  return at_once(std::move(rows));
}

Result<RowSource> list_events(const CommandCallbacks& callbacks, const Json& arguments) {
  const auto events = callbacks.role_events();
  if (!events) return tl::unexpected(events.error());
  const std::uint64_t wanted = arguments.value("limit", kEventsShown);
  std::vector<Json> rows;
  for (std::size_t i = events->size() - std::min<std::size_t>(wanted, events->size());
       i < events->size(); ++i)
    rows.push_back(to_json((*events)[i]));
  return at_once(std::move(rows));
}

// Each second. The web console notices by it that a node has died.
Result<RowSource> watch_pair(const CommandCallbacks& callbacks) {
  using Clock = std::chrono::steady_clock;
  return RowSource([replication = callbacks.replication,
                    next = Clock::time_point()](std::vector<Json>& rows) mutable {
    const Clock::time_point now = Clock::now();
    if (now < next) {
      std::this_thread::sleep_for(std::min<Clock::duration>(next - now, kRowsWait));
      return true;
    }
    next = now + kWatchEvery;
    auto status = replication();
    const bool answers = status.has_value();
    rows.push_back(answers ? std::move(*status) : Json{{"error", status.error().text}});
    return answers;
  });
}

Result<RowSource> list_findings(const CommandCallbacks& callbacks) {
  auto findings = callbacks.findings();
  if (!findings) return tl::unexpected(findings.error());
  return at_once(std::move(*findings));
}

std::string hexadecimal(std::uint64_t number) {
  std::array<char, 17> digits{};
  std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(number));
  return digits.data();
}

Json to_json(const Comparison& seen) {
  const bool equal = seen.phase() == Comparison::Phase::equal;
  return {{"verdict", equal ? "equal" : "different"},
          {"first_lsn", seen.first_lsn()},
          {"last_lsn", seen.last_lsn()},
          {"parts", seen.parts()},
          {"sessions", seen.next_session()},
          {"local_digest", hexadecimal(seen.ours())},
          {"peer_digest", hexadecimal(seen.theirs())},
          {"reason", seen.why()}};
}

// Each part waits for the standby; the broker goes on meanwhile.
Result<Json> verify(const CommandCallbacks& callbacks) {
  const auto begun = callbacks.begin_comparison();
  if (!begun) return tl::unexpected(begun.error());
  if (!*begun) return failure("Nothing was compared: " + begun->error().text + ".");
  const auto until = std::chrono::steady_clock::now() + kVerifyTimeout;
  while (std::chrono::steady_clock::now() < until) {
    const auto seen = callbacks.comparison();
    if (!seen) return tl::unexpected(seen.error());
    if (seen->phase() == Comparison::Phase::broken)
      return failure("The comparison came to no end: " + seen->why() + ".");
    if (seen->phase() != Comparison::Phase::under_way) return to_json(*seen);
    std::this_thread::sleep_for(kVerifyPollInterval);
  }
  return failure("The comparison takes longer than 25 s; it goes on. Ask again later.");
}

}  // namespace

void add_role_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers) {
  handlers.records["promote"] = [callbacks](const Json& a) {
    return callbacks.promote(a.value("force", false));
  };
  handlers.records["demote"] = [callbacks](const Json&) { return callbacks.demote(); };
  handlers.records["switchover"] = [callbacks](const Json&) { return callbacks.switchover(); };
  handlers.records["site handover"] = [callbacks](const Json&) {
    return callbacks.site_handover();
  };
  handlers.records["fence"] = [callbacks](const Json& a) {
    return callbacks.fence(a.value("force", false));
  };
  handlers.records["health"] = [callbacks](const Json&) -> Result<Json> {
    return to_json(callbacks.health());
  };
  handlers.records["verify"] = [callbacks](const Json&) { return verify(callbacks); };
  handlers.records["findings store"] = [callbacks](const Json& a) {
    return callbacks.take_findings(a);
  };
  handlers.rows["findings"] = [callbacks](const Json&) { return list_findings(callbacks); };
  handlers.rows["watch"] = [callbacks](const Json&) { return watch_pair(callbacks); };
  handlers.rows["history"] = [callbacks](const Json& a) { return list_samples(callbacks, a); };
  handlers.rows["events"] = [callbacks](const Json& a) { return list_events(callbacks, a); };
}

}  // namespace tandemq
