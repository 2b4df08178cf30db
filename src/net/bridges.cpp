#include "net/bridges.hpp"

#include "base/thread_name.hpp"
#include "broker/bridge_seed.hpp"
#include "broker/operate.hpp"
#include "net/bridge_session.hpp"
#include "net/entropy.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <set>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr std::chrono::seconds kAnswerMax{1};
constexpr std::chrono::seconds kWatchInterval{10};
constexpr std::size_t kSessionPage = 2'048;

using CompareAnswer = std::function<void(std::set<std::string>)>;

struct Comparing {
  std::string client_id;
  BridgeComparison question;
  TopicCursor cursor;  // In the last filter.
  std::set<std::string> both;
  CompareAnswer answer;
};

// In pages, because clients come at the same time.
void compare_page(Runner& runner, const std::shared_ptr<Comparing>& work) {
  runner.post([&runner, work](Primary& primary, Instant now) {
    if (work->question.filters.empty()) return work->answer(std::move(work->both));
    Step step(primary.broker().context(), now, primary.effects());
    seed_bridge(step, work->client_id, work->question.filters.back(), work->question.there,
                work->cursor, work->both);
    if (work->cursor.done) {
      work->question.filters.pop_back();
      work->cursor = {};
    }
    compare_page(runner, work);
  });
}

// Also of the session with what was refused.
std::string bridge_of(const Session& session) {
  const std::string name = session.client_id.substr(kBridgePrefix.size());
  return name.substr(0, name.find('/'));
}

// In pages, because clients come at the same time.
void look_for_orphans(Runner& runner, std::set<std::string> known,
                      std::function<void(const std::string&)> warn, std::size_t from) {
  runner.post([&runner, known = std::move(known), warn = std::move(warn), from](
                  Primary& primary, Instant now) mutable {
    const State& state = primary.broker().state();
    if (!state.find_retained(kBridgeSite)) return;  // This broker never had a bridge.
    const std::size_t end = std::min(state.session_slots(), from + kSessionPage);
    for (; from < end; ++from) {
      const Session* const session = state.session(static_cast<SessionId>(from));
      if (session == nullptr || !session->client_id.starts_with(kBridgePrefix)) continue;
      const std::string name = bridge_of(*session);
      if (known.contains(name)) continue;
      if (session->filters.contains(session->client_id + std::string(kRemovedMark))) {
        Step step(primary.broker().context(), now, primary.effects());
        delete_session(step, session->client_id);
        continue;
      }
      warn("bridge.file no longer has the bridge '" + name + "', and " +
           std::to_string(session->outgoing.size()) +
           " messages wait for it. To delete them, run: tandemqctl bridge remove --force " + name);
    }
    if (end < state.session_slots())
      look_for_orphans(runner, std::move(known), std::move(warn), end);
  });
}

}  // namespace

std::vector<std::string> pause_bridges(Primary& primary,
                                       const std::vector<BridgeSettings>& settings, Instant now) {
  Step step(primary.broker().context(), now, primary.effects());
  const State& state = step.state;
  for (const BridgeSettings& one : settings)
    if (state.find_session(client_of(one)) == nullptr)
      prepare_session(step, client_of(one), subscriptions_here(one));
  std::vector<std::string> names;
  for (std::size_t i = 0; i < state.session_slots(); ++i) {
    const Session* const session = state.session(static_cast<SessionId>(i));
    if (session == nullptr || !session->client_id.starts_with(kBridgePrefix)) continue;
    const std::string name = bridge_of(*session);
    if (session->client_id != std::string(kBridgePrefix) + name) continue;  // What was refused.
    set_mark(step, session->client_id, session->client_id + std::string(kPausedMark), true);
    names.push_back(name);
  }
  return names;
}

Bridges::Bridges(Runner& runner, const Clock& clock, std::shared_ptr<spdlog::logger> log,
                 std::uint32_t packet_size_max, std::function<Result<int>()> open_here)
    : runner_(runner), work_(io_.get_executor()), watch_timer_(io_) {
  callbacks_.packet_size_max = packet_size_max;
  callbacks_.now = [&clock] { return clock.now(); };
  callbacks_.open_here = std::move(open_here);
  callbacks_.find_session = [&runner](const BridgeSettings& settings,
                                      std::function<void(BridgeSession)> answer) {
    runner.post([settings, answer = std::move(answer)](Primary& primary, Instant now) {
      answer(bridge_session(primary, settings, now, Entropy().take()));
    });
  };
  callbacks_.compare = [&runner](const BridgeSettings& settings, BridgeComparison question,
                                 CompareAnswer answer) {
    compare_page(runner, std::make_shared<Comparing>(Comparing{
                             client_of(settings), std::move(question), {}, {}, std::move(answer)}));
  };
  callbacks_.inform = [log](const std::string& text) { log->info("{}", text); };
  callbacks_.warn = [log](const std::string& text) { log->warn("{}", text); };
}

Bridges::~Bridges() {
  if (!thread_.joinable()) return;
  leave();
  thread_.join();
}

void Bridges::apply(std::vector<BridgeSettings> settings) {
  report_orphans(settings);
  if (!thread_.joinable()) {
    if (settings.empty()) return;
    asio::post(io_, [this] { watch(); });
    runs_ = true;
    thread_ = std::thread([this] {
      name_thread("bridges");
      io_.run();
    });
  }
  asio::post(io_, [this, wanted = std::move(settings)]() mutable { take_over(std::move(wanted)); });
}

void Bridges::take_over(std::vector<BridgeSettings> settings) {
  for (auto link = links_.begin(); link != links_.end();) {
    const auto same = std::find(settings.begin(), settings.end(), (*link)->settings());
    if (same != settings.end()) {
      (*link)->retry_now();  // A file that it names may have been mended.
      settings.erase(same);
      ++link;
      continue;
    }
    let_go(std::move(*link));
    link = links_.erase(link);
  }
  for (BridgeSettings& one : settings) add(std::move(one));
}

// A new link of the same name takes its session over, so it need not wait.
void Bridges::let_go(std::unique_ptr<BridgeLink> link) {
  BridgeLink* const leaving = leaving_.emplace_back(std::move(link)).get();
  leaving->stop([this, leaving] {
    asio::post(io_, [this, leaving] {
      std::erase_if(leaving_, [leaving](const auto& one) { return one.get() == leaving; });
    });
  });
}

void Bridges::add(BridgeSettings settings) {
  links_.push_back(std::make_unique<BridgeLink>(io_, std::move(settings), callbacks_));
  links_.back()->start();
}

void Bridges::look_again(const std::string& name) {
  asio::post(io_, [this, name] {
    for (const auto& link : links_)
      if (link->settings().name == name) link->look_again();
  });
}

void Bridges::leave() {
  runs_ = false;
  asio::post(io_, [this] {
    for (auto& link : std::exchange(links_, {})) let_go(std::move(link));
    watch_timer_.cancel();
    work_.reset();  // The thread ends when the last link has.
  });
}

void Bridges::watch() {
  for (const auto& link : links_) {
    const BridgeStatus status = link->status();
    if (status.why.empty()) continue;
    runner_.post([status](Primary& primary, Instant now) {
      primary.broker().context().telemetry.notes.problems.see(
          {ProblemKind::bridge_down,
           std::string(kBridgePrefix) + status.name,
           {},
           status.why,
           status.address},
          now);
    });
  }
  watch_timer_.expires_after(kWatchInterval);
  watch_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) watch();
  });
}

std::vector<BridgeStatus> Bridges::status() {
  if (!runs_) return {};
  const auto promise = std::make_shared<std::promise<std::vector<BridgeStatus>>>();
  std::future<std::vector<BridgeStatus>> answer = promise->get_future();
  asio::post(io_, [this, promise] {
    std::vector<BridgeStatus> all;
    for (const auto& link : links_) all.push_back(link->status());
    promise->set_value(std::move(all));
  });
  if (answer.wait_for(kAnswerMax) != std::future_status::ready) return {};
  return answer.get();
}

// The queue of a bridge that is no longer configured may hold messages that are still wanted.
void Bridges::report_orphans(const std::vector<BridgeSettings>& settings) {
  std::set<std::string> known;
  for (const BridgeSettings& one : settings) known.insert(one.name);
  look_for_orphans(runner_, std::move(known), callbacks_.warn, 0);
}

}  // namespace tandemq
