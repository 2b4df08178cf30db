// `bridge ...`: the links to other sites.
#include "bridge/bridge_topics.hpp"
#include "bridge/bridge_trial.hpp"
#include "broker/operate.hpp"
#include "broker/refused_messages.hpp"
#include "control/ask.hpp"
#include "control/commands.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

namespace tandemq {
namespace {

constexpr std::chrono::seconds kMeasured{1};
constexpr std::chrono::seconds kStandbyMax{60};  // It may have to wait for several names.

Instant steady_now() {
  const auto since = std::chrono::steady_clock::now().time_since_epoch();
  return Instant{std::chrono::duration_cast<std::chrono::milliseconds>(since).count()};
}

Json to_json(const BridgeReport& report) {
  const BridgeStatus& status = report.status;
  Json json{{"name", status.name},
            {"state", name(status.state)},
            {"since", status.since.ms},
            {"address", status.address},
            {"queued", report.queued},
            {"queued_bytes", report.queued_bytes},
            {"sent", status.counts.sent},
            {"received", status.counts.received},
            {"repeated", report.repeated},
            {"refused", status.counts.refused},
            {"dropped", status.counts.dropped}};
  if (!status.why.empty()) json["why"] = status.why;
  return json;
}

RowSource list_bridges(const CommandCallbacks& callbacks) {
  std::vector<Json> rows;
  for (const BridgeReport& one : callbacks.bridges()) rows.push_back(to_json(one));
  if (rows.empty())
    rows.push_back(Json{{"sentence",
                         "This node has no bridges: bridge.file names none, or the "
                         "other node leads."}});
  return at_once(std::move(rows));
}

// ---------------------------------------------------------------- bridge test

Result<BridgeSettings> find_bridge(const CommandCallbacks& callbacks, const std::string& name) {
  auto all = callbacks.bridge_settings();
  if (!all) return tl::unexpected(std::move(all.error()));
  const auto found = std::find_if(all->begin(), all->end(),
                                  [&](const BridgeSettings& one) { return one.name == name; });
  if (found != all->end()) return std::move(*found);
  std::string names;
  for (const BridgeSettings& one : *all) names += (names.empty() ? " It has " : ", ") + one.name;
  return failure("bridge.file has no bridge '" + name + "'." + (names.empty() ? "" : names + "."));
}

// The trial of this node, then that of the standby.
class BridgeTest {
 public:
  BridgeTest(const CommandCallbacks& callbacks, BridgeSettings settings, std::string node)
      : name_(settings.name),
        node_(std::move(node)),
        standby_(callbacks.try_bridges()),
        trial_(io_, std::move(settings), BridgeTrial::Depth::all, steady_now) {}

  // False: that was all.
  bool take(std::vector<Json>& rows) {
    if (!trial_.done()) {
      io_.restart();
      io_.run_for(std::chrono::milliseconds(kRowsWait_ms));
      for (const BridgeStep& one : trial_.take_steps())
        add(rows, node_, one.address, one.step, one.passed, one.found);
      return true;
    }
    const auto waited = standby_.wait_for(std::chrono::milliseconds(kRowsWait_ms));
    if (waited != std::future_status::ready && std::chrono::steady_clock::now() < until_)
      return true;
    take_standby(rows, waited == std::future_status::ready
                           ? standby_.get()
                           : Result<Json>(failure("it does not answer in time")));
    if (!failed_.empty()) rows.push_back(Json{{"error", failed_}});
    return false;
  }

 private:
  void take_standby(std::vector<Json>& rows, const Result<Json>& steps) {
    if (!steps) return add(rows, "standby", "", "standby", false, steps.error().text);
    for (const Json& one : *steps)
      if (one.value("bridge", "") == name_)
        add(rows, one.value("node", ""), one.value("address", ""), one.value("step", ""),
            one.value("passed", false), one.value("found", ""));
  }

  void add(std::vector<Json>& rows, const std::string& node, const std::string& address,
           const std::string& step, bool passed, const std::string& found) {
    rows.push_back(Json{{"node", node},
                        {"address", address},
                        {"step", step},
                        {"result", passed ? "ok" : "failed"},
                        {"found", found}});
    if (!passed && failed_.empty())
      failed_ = "Bridge '" + name_ + "', node " + node + ": the step '" + step +
                "' has failed: " + found + ".";
  }

  const std::string name_;
  const std::string node_;
  const std::chrono::steady_clock::time_point until_ =
      std::chrono::steady_clock::now() + kStandbyMax;
  std::future<Result<Json>> standby_;
  std::string failed_;  // The first step that has; empty: none.
  asio::io_context io_{1};
  BridgeTrial trial_;
};

Result<RowSource> test_bridge(const CommandCallbacks& callbacks, const Json& arguments) {
  auto settings = find_bridge(callbacks, text_of(arguments, "name"));
  if (!settings) return tl::unexpected(std::move(settings.error()));
  if (arguments.contains("topic")) {
    std::vector<Json> rows;
    for (std::string& text : explain_topic(settings->topics, text_of(arguments, "topic")))
      rows.push_back(Json{{"sentence", std::move(text)}});
    return at_once(std::move(rows));
  }
  const auto config = callbacks.config();
  if (!config) return tl::unexpected(config.error());
  const auto test = std::make_shared<BridgeTest>(callbacks, std::move(*settings), config->node_id);
  return RowSource([test](std::vector<Json>& rows) { return test->take(rows); });
}

// ---------------------------------------------------------------- what an operator does

std::string client_id_of(const std::string& bridge) {
  return std::string(kBridgePrefix) + bridge;
}

// Both nodes keep it. The link of this node looks at it at once.
Result<void> set_bridge_mark(const CommandCallbacks& callbacks, const BridgeSettings& settings,
                             std::string_view mark, bool set) {
  const auto done = change(callbacks.runner, callbacks.streams, [settings, mark, set](Step& step) {
    const std::string client_id = client_of(settings);
    if (step.state.find_session(client_id) == nullptr)
      prepare_session(step, client_id, subscriptions_here(settings));
    set_mark(step, client_id, client_id + std::string(mark), set);
    return true;
  });
  if (!done) return tl::unexpected(done.error());
  callbacks.bridge_changed(settings.name);
  return {};
}

Result<Json> pause_bridge(const CommandCallbacks& callbacks, const std::string& name) {
  const auto settings = find_bridge(callbacks, name);
  if (!settings) return tl::unexpected(settings.error());
  if (auto set = set_bridge_mark(callbacks, *settings, kPausedMark, true); !set)
    return tl::unexpected(std::move(set.error()));
  return Json{{"name", name},
              {"result", "paused; messages wait"},
              {"next", "tandemqctl bridge resume " + name}};
}

Result<Json> resume_bridge(const CommandCallbacks& callbacks, const std::string& name) {
  const auto settings = find_bridge(callbacks, name);
  if (!settings) return tl::unexpected(settings.error());
  for (const std::string_view mark : {kPausedMark, kRemovedMark})
    if (auto set = set_bridge_mark(callbacks, *settings, mark, false); !set)
      return tl::unexpected(std::move(set.error()));
  return Json{{"name", name}, {"result", "connecting"}};
}

Result<Json> retry_bridge(const CommandCallbacks& callbacks, const std::string& name) {
  std::size_t moved = 0;
  std::size_t page = kOperatePage;
  // Those that are refused again come back, so not more than there can be.
  while (page == kOperatePage && moved < kRefusedMax) {
    const auto next = change(
        callbacks.runner, callbacks.streams,
        [client_id = client_id_of(name)](Step& step) { return retry_refused(step, client_id); });
    if (!next) return tl::unexpected(next.error());
    page = *next;
    moved += page;
  }
  return Json{{"name", name}, {"result", "sent again: " + std::to_string(moved)}};
}

// Its session there, under the same client id. The link has ended.
std::string end_session_there(BridgeSettings settings) {
  const std::string id = settings.client_id;
  const std::uint32_t expiry_s = settings.session_expiry_s;
  settings.addresses.resize(1);
  asio::io_context io{1};
  BridgeTrial farewell(io, std::move(settings), BridgeTrial::Depth::ends_session, steady_now);
  std::string failed;
  while (!farewell.done()) {
    io.run_for(std::chrono::milliseconds(kRowsWait_ms));
    io.restart();
    for (const BridgeStep& step : farewell.take_steps())
      if (!step.passed) failed = step.step + ": " + step.found;
  }
  if (failed.empty()) return "its session '" + id + "' is deleted";
  return "its session '" + id + "' could not be deleted (" + failed +
         "); it ends by itself after " + std::to_string(expiry_s / 3'600) + " hours";
}

Result<Json> remove_bridge(const CommandCallbacks& callbacks, const std::string& name, bool force) {
  const auto settings = find_bridge(callbacks, name);
  const std::string client_id = client_id_of(name);
  const auto waiting = ask(callbacks.runner, [client_id](Primary& primary, Instant) {
    std::size_t count = 0;
    const State& state = primary.broker().state();
    for (const std::string& one : {client_id, refused_session_of(client_id)})
      if (const Session* const session = state.find_session(one)) count += session->outgoing.size();
    return state.find_session(client_id) == nullptr ? std::nullopt : std::optional(count);
  });
  if (!waiting) return tl::unexpected(waiting.error());
  if (!*waiting)
    return settings ? failure("It is removed already.") : tl::unexpected(settings.error());
  if (**waiting > 0 && !force)
    return failure(std::to_string(**waiting) + " messages wait for '" + name +
                   "'. To delete them, run: tandemqctl bridge remove --force " + name);
  const auto removed = change(
      callbacks.runner, callbacks.streams, [client_id, known = settings.has_value()](Step& step) {
        delete_session(step, refused_session_of(client_id));
        delete_session(step, client_id);
        if (!known) return true;
        prepare_session(step, client_id, {});
        set_mark(step, client_id, client_id + std::string(kRemovedMark), true);
        return true;
      });
  if (!removed) return tl::unexpected(removed.error());
  Json answer{{"name", name}, {"result", "removed"}, {"deleted", **waiting}};
  if (!settings) {
    answer["there"] = "its session ends by itself: bridge.file no longer has the address";
    return answer;
  }
  callbacks.bridge_changed(name);
  answer["there"] = end_session_there(*settings);
  answer["next"] = "take [" + name + "] out of bridge.file, then run: tandemqctl config reload";
  return answer;
}

// ---------------------------------------------------------------- bridge show

std::string sentence_of(const BridgeStatus& status) {
  switch (status.state) {
    case BridgeState::connected:
      return "connected: messages go both ways";
    case BridgeState::connecting:
      return "connecting";
    case BridgeState::waiting:
      return "waiting for its next try, within a minute: " + status.why;
    case BridgeState::refused:
      return "refused, the next try comes within 15 minutes: " + status.why;
    case BridgeState::paused:
    case BridgeState::removed:
      return status.why;
  }
  return {};
}

std::optional<BridgeReport> find_report(const CommandCallbacks& callbacks,
                                        const std::string& name) {
  for (BridgeReport& one : callbacks.bridges())
    if (one.status.name == name) return std::move(one);
  return std::nullopt;
}

Result<Json> show_bridge(const CommandCallbacks& callbacks, const std::string& name) {
  const auto settings = find_bridge(callbacks, name);
  if (!settings) return tl::unexpected(settings.error());
  const auto before = find_report(callbacks, name);
  std::this_thread::sleep_for(kMeasured);
  const auto report = find_report(callbacks, name);
  if (!before || !report) return failure(kNotPrimary);
  const BridgeStatus& status = report->status;
  Json json = to_json(*report);
  json["text"] = sentence_of(status);
  json["sent_per_s"] = status.counts.sent - before->status.counts.sent;
  json["received_per_s"] = status.counts.received - before->status.counts.received;
  if (before->queued > report->queued)
    json["empty_in_ms"] = report->queued * 1'000 / (before->queued - report->queued);
  json["sessions_lost"] = status.sessions_lost;
  json["refused_kept"] = report->refused_kept;
  if (const auto replication = callbacks.replication())
    for (const Json& one : replication->value("unreached_sites", Json::array()))
      if (one.get<std::string>().find("bridge '" + name + "'") != std::string::npos)
        json["standby"] = one;
  std::string denied;
  for (const std::string& filter : status.denied) denied += (denied.empty() ? "" : ", ") + filter;
  if (!denied.empty()) json["denied"] = denied;
  if (!status.last_error.empty()) {
    json["last_error"] = status.last_error;
    json["last_error_at"] = status.last_error_at.ms;
  }
  auto oldest = ask(callbacks.runner, [client_id = client_id_of(name)](Primary& primary, Instant) {
    const Session* const session = primary.broker().state().find_session(client_id);
    return session == nullptr ? std::vector<DeliveryReport>() : peek_queue(*session, 0, 1);
  });
  if (!oldest) return tl::unexpected(oldest.error());
  read_missing(callbacks, *oldest);
  if (!oldest->empty() && oldest->front().message)
    json["oldest_at"] = oldest->front().message->published_at.ms;
  return json;
}

}  // namespace

void add_bridge_handlers(const CommandCallbacks& callbacks, CommandHandlers& handlers) {
  handlers.rows["bridge list"] = [callbacks](const Json&) { return list_bridges(callbacks); };
  const auto about = [&](const char* command,
                         Result<Json> (*run)(const CommandCallbacks&, const std::string&)) {
    handlers.records[command] = [callbacks, run](const Json& a) {
      return run(callbacks, text_of(a, "name"));
    };
  };
  about("bridge show", show_bridge);
  about("bridge pause", pause_bridge);
  about("bridge resume", resume_bridge);
  about("bridge retry", retry_bridge);
  handlers.records["bridge remove"] = [callbacks](const Json& a) {
    return remove_bridge(callbacks, text_of(a, "name"), a.value("force", false));
  };
  handlers.rows["bridge test"] = [callbacks](const Json& a) { return test_bridge(callbacks, a); };
}

}  // namespace tandemq
