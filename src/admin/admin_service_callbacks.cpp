// AdminService: what commands ask of the node, and how the answer comes from the core thread.
#include "admin/admin_service.hpp"
#include "admin/handlers/ask.hpp"
#include "core/disk_guard.hpp"
#include "net/bridge_session.hpp"
#include "recovery/reports.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kFenceReplyTimeout = 35s;  // The fence command may run for 30 s.
constexpr Milliseconds kConfigTimeout = 25s;      // Large password files; tandemqctl has 30 s.
constexpr Milliseconds kHandoverTimeout = 25s;    // Longer than the timeouts of SiteHandover.
constexpr const char* kNoPeer = "This node has no peer: replication.peer is not set.";

// The error if the core thread did not answer, otherwise its answer.
template <class Answer>
Result<Answer> flat(Result<Result<Answer>> answer) {
  if (!answer) return tl::unexpected(answer.error());
  return std::move(*answer);
}

// For commands that the core thread answers later, when they are done.
template <class Answer = Json, class Question>
Result<Answer> await_core(asio::io_context& io, Question question,
                          Milliseconds timeout = kCoreTimeout) {
  const auto promise = std::make_shared<std::promise<Result<Answer>>>();
  std::future<Result<Answer>> answer = promise->get_future();
  asio::post(io, [promise, question = std::move(question)] {
    question([promise](Result<Answer> one) { promise->set_value(std::move(one)); });
  });
  return await(io, std::move(answer), timeout);
}

}  // namespace

void AdminService::add_callbacks(CommandCallbacks& callbacks) {
  add_pair_callbacks(callbacks);
  add_reload_callbacks(callbacks);
  asio::io_context& io = parts_.io;
  callbacks.replication = [this, &io] {
    return ask_core(io, [this] {
      if (parts_.pair) parts_.pair->look();  // A deadline may be over that was not noticed yet.
      return to_json(callbacks_.status());
    });
  };
  callbacks.role_events = [this, &io] {
    return ask_core(io, [this] { return parts_.history.events(); });
  };
  callbacks.begin_comparison = [this] {
    return ask(parts_.runner,
               [this](Primary&, Instant) { return callbacks_.feed().begin_comparison(); });
  };
  callbacks.comparison = [this] {
    return ask(parts_.runner, [this](Primary&, Instant) { return callbacks_.feed().comparison(); });
  };
  callbacks.problems = [this] {
    using Answer = Result<std::vector<Problem>>;
    const auto promise = std::make_shared<std::promise<Answer>>();
    std::future<Answer> answer = promise->get_future();
    parts_.runner.post(
        [promise](Primary& primary, Instant) {
          promise->set_value(primary.broker().context().telemetry.notes.problems.list());
        },
        [promise, this] { promise->set_value(parts_.data.notes.problems.list()); });
    return await(parts_.runner.io(), std::move(answer));
  };
  callbacks.samples = [this](Minutes period, std::size_t rows) {
    using Answer = Result<std::vector<Samples::Sample>>;
    const auto promise = std::make_shared<std::promise<Answer>>();
    std::future<Answer> answer = promise->get_future();
    const auto put = [promise, period, rows](const ClientNotes& notes, Instant now) {
      promise->set_value(notes.samples.since(now - period, rows));
    };
    parts_.runner.post([put](Primary& primary,
                             Instant now) { put(primary.broker().context().telemetry.notes, now); },
                       [put, this] { put(parts_.data.notes, parts_.clock.now()); });
    return await(parts_.runner.io(), std::move(answer));
  };
  callbacks.bridges = [this] { return bridges(); };
  callbacks.bridge_changed = callbacks_.bridge_changed;
  callbacks.bridges_set = callbacks_.bridges_set;
  callbacks.bridge_settings = [this, &io] {
    return ask_core(io,
                    [this] { return bridges_in_force(*parts_.data.state, config_.cluster_id); });
  };
  callbacks.health = [this] { return health(); };
  callbacks.console = [this, &io](const Json& arguments) {
    return flat(ask_core(io, [this, arguments] { return console_.execute(arguments); }));
  };
  callbacks.findings = [this, &io] { return ask_core(io, [this] { return console_.findings(); }); };
  callbacks.take_findings = [this, &io](const Json& arguments) {
    return flat(ask_core(io, [this, arguments] { return console_.take_findings(arguments); }));
  };
  callbacks.log_level = [log = parts_.log] {
    if (log->level() == spdlog::level::warn) return std::string("warn");  // Not "warning".
    const auto level = spdlog::level::to_string_view(log->level());
    return std::string(level.data(), level.size());
  };
  callbacks.set_log_level = [log = parts_.log](const std::string& level) {
    log->set_level(spdlog::level::from_str(level));
  };
  callbacks.data_dir = config_.data_dir;
  callbacks.store = parts_.data.store.get();
  add_store_callbacks(callbacks);
}

void AdminService::add_pair_callbacks(CommandCallbacks& callbacks) {
  if (parts_.pair == nullptr) {
    callbacks.promote = [](bool) { return failure("This node is the primary already."); };
    callbacks.witness = [](bool) {
      return failure("There is no witness: witness.etcd is not set.");
    };
    callbacks.demote = callbacks.switchover = callbacks.site_handover =
        callbacks.leave_witness = [] { return failure(kNoPeer); };
    callbacks.fence = [](bool) { return failure(kNoPeer); };
    callbacks.try_bridges = [] {
      std::promise<Result<Json>> none;
      none.set_value(Json::array());
      return none.get_future();
    };
    return;
  }
  using Answered = PairRequests::Answered;
  PairRequests* const pair = &parts_.pair->requests();
  asio::io_context& io = parts_.io;
  callbacks.promote = [&io, pair](bool force) {
    return await_core(
        io, [pair, force](Answered answered) { pair->promote(force, std::move(answered)); });
  };
  callbacks.witness = [&io, pair](bool establish) {
    return flat(ask_core(io, [pair, establish] { return pair->witness(establish); }));
  };
  callbacks.leave_witness = [&io, pair] {
    return flat(ask_core(io, [pair] { return pair->leave_witness(); }));
  };
  callbacks.demote = [&io, pair] {
    return await_core(io, [pair](Answered answered) { pair->demote(std::move(answered)); });
  };
  callbacks.switchover = [&io, pair] {
    return await_core(io, [pair](Answered answered) { pair->switchover(std::move(answered)); });
  };
  callbacks.site_handover = [&io, pair] {
    return await_core(
        io, [pair](Answered answered) { pair->site_handover(std::move(answered)); },
        kHandoverTimeout);
  };
  callbacks.try_bridges = [&io, pair] {
    const auto promise = std::make_shared<std::promise<Result<Json>>>();
    asio::post(io, [promise, pair] {
      pair->try_bridges([promise](Result<Json> rows) { promise->set_value(std::move(rows)); });
    });
    return promise->get_future();
  };
  callbacks.fence = [&io, pair](bool force) {
    return await_core(
        io, [pair, force](Answered answered) { pair->fence(force, std::move(answered)); },
        kFenceReplyTimeout);
  };
}

void AdminService::add_reload_callbacks(CommandCallbacks& callbacks) {
  asio::io_context& io = parts_.io;
  callbacks.reload = [this, &io](bool force) {
    return await_core<std::vector<std::string>>(
        io, [this, force](auto done) { callbacks_.reload(force, done); }, kConfigTimeout);
  };
  callbacks.configure = [this, &io](const std::string& command, const Json& arguments) {
    // Shared, so that the core thread does not copy a large file.
    const auto request = std::make_shared<Json>(arguments);
    return await_core<std::vector<Json>>(
        io,
        [this, command, request](auto done) {
          callbacks_.configure(command, std::move(*request), done);
        },
        kConfigTimeout);
  };
  callbacks.certificates = [this, &io] {
    return ask_core(io, [this] { return callbacks_.certificates(); });
  };
  callbacks.config = [this, &io] { return ask_core(io, [this] { return config_; }); };
}

void AdminService::add_store_callbacks(CommandCallbacks& callbacks) {
  const RocksStore& store = *parts_.data.on_disk;
  // Copies of the settings: a reload writes them in the core thread.
  callbacks.store_info = [&store, archiver = parts_.archiver, data_dir = config_.data_dir] {
    Json json = to_json(store.info(), tables_at_of(store));
    json["disk_free_bytes"] = free_disk_bytes(data_dir);
    if (archiver != nullptr) json["archived"] = archiver->archived();
    return json;
  };
  callbacks.create_backup =
      [&store, &clock = parts_.clock, log = parts_.log, node = config_.node_id](
          const std::string& directory, const std::function<void(const std::string&)>& progress) {
        auto backup = create_backup(store, directory, node, clock.wall(), progress);
        if (backup) {
          log->info("the store was copied for a backup, at record {}", backup->position.lsn);
        } else {
          log->error("the store cannot be copied for a backup: {}", backup.error().text);
        }
        return backup;
      };
}

}  // namespace tandemq
