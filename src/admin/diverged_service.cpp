#include "admin/diverged_service.hpp"

#include "base/os/entropy.hpp"
#include "base/os/files.hpp"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr std::size_t kReportedRowsMax = 50;
constexpr Milliseconds kAutoReplayRetry = 10s;

Json parse_diverged_report(const std::string& text) {
  const Result<Json> report = parse_json(text);
  return report && report->is_object() ? *report : Json::object();
}

bool lists_name(const Json& report, const std::string& name) {
  return std::ranges::any_of(report.value("rows", Json::array()),
                             [&](const Json& row) { return text_of(row, "name") == name; });
}

bool has_open(const Json& report) {
  return !part_of(report, "open").empty();
}

// Returns the members of a report that stand for problems.
Json problems_in(const Json& report) {
  return Json{{"node", text_of(report, "node")},
              {"open", part_of(report, "open")},
              {"users", text_of(report, "users")}};
}

}  // namespace

// The notes are read at once, so that the peer learns of them before this node is in sync.
DivergedService::DivergedService(const AdminParts& parts)
    : parts_(parts),
      directory_(parts.config.data_dir + "/diverged"),
      node_(parts.config.node_id),
      own_(diverged_problems(data())),
      peer_(parse_diverged_report(
          is_in_pair(parts.config) ? read_file(directory_ + "/peer").value_or("") : "")) {
  own_["node"] = node_;
}

DivergedData DivergedService::data() const {
  return {directory_, parts_.data.state->config().snapshot()};
}

void DivergedService::start(DeliverFunction deliver) {
  deliver_ = std::move(deliver);
  send_report();
  if (!is_missing(directory_)) execute_here(nullptr, [](const Result<Json>&) {});
}

void DivergedService::poll(Problems& problems, Instant now) {
  if (parts_.pair != nullptr && is_in_pair(parts_.config)) read_peer_report();
  if (awaits_answer_ && !is_peer_connected()) {
    own_.erase("order");
    send_report();
    std::exchange(awaits_answer_, nullptr)(
        failure("The link to the other node was lost. Run the command again when it is back."));
  }
  if (!own_.value("rows", Json::array()).empty() &&
      compared_config_ != parts_.data.state->config().digest())
    execute_here(nullptr, [](const Result<Json>&) {});
  const auto note = [&](ProblemKind kind, const std::string& own, const std::string& theirs) {
    const std::string peer = text_of(peer_, "node");
    for (const Problem& one : problems.open(kind))
      if (one.subject == node_ ? own.empty() : theirs.empty() || one.subject != peer)
        problems.end(kind, one.subject);
    if (!own.empty()) problems.record({kind, node_, {}, own, {}, 0}, now);
    if (!theirs.empty()) problems.record({kind, peer, {}, theirs, {}, 0}, now);
  };
  note(ProblemKind::set_aside, text_of(part_of(own_, "open"), "text"),
       text_of(part_of(peer_, "open"), "text"));
  note(ProblemKind::deleted_user, text_of(own_, "users"), text_of(peer_, "users"));
  replay_automatically(now);
}

void DivergedService::read_peer_report() {
  const std::string text = parts_.pair->peer_status().peer_report(Report::Kind::diverged);
  if (text.empty() || std::exchange(peer_text_, text) == text) return;
  const Json before = std::exchange(peer_, parse_diverged_report(text));
  if (part_of(peer_, "open") != part_of(before, "open") ||
      text_of(peer_, "users") != text_of(before, "users"))
    post([this, kept = json_text(problems_in(peer_))] {
      Result<void> written = make_private_directory(directory_);
      if (written) written = replace_file(directory_ + "/peer", kept);
      if (!written) parts_.log->warn("{}", written.error().text);
    });
  if (const Json answer = part_of(peer_, "answer");
      awaits_answer_ && text_of(answer, "id") == text_of(own_["order"], "id")) {
    own_.erase("order");
    send_report();
    Result<Json> result = part_of(answer, "result");
    if (answer.contains("error")) result = tl::unexpected(decode_error(answer));
    std::exchange(awaits_answer_, nullptr)(std::move(result));
  }
  const Json order = part_of(peer_, "order");
  const std::string id = text_of(order, "id");
  if (id.empty() || std::exchange(accepted_, id) == id) return;
  execute_here(order, [this, id](const Result<Json>& result) {
    own_["answer"] = result ? Json{{"result", *result}} : encode_error(result.error());
    own_["answer"]["id"] = id;
  });
}

void DivergedService::send_report() {
  if (parts_.pair == nullptr || !is_in_pair(parts_.config)) return;
  parts_.pair->peer_status().set_report(Report::Kind::diverged, json_text(own_));
}

void DivergedService::execute(const Json& order, const Done& done) {
  if (const std::string name = text_of(order, "name"); !name.empty()) {
    const bool is_there = lists_name(peer_, name) && !lists_name(own_, name);
    return is_there ? execute_there(order, done) : execute_here(order, done);
  }
  execute_here(order, [this, order, done](Result<Json> here) {
    if (!here || !has_open(peer_)) return done(std::move(here));
    execute_there(order, [done, totals = *here](Result<Json> there) {
      if (there) add_counts(*there, totals);
      done(std::move(there));
    });
  });
}

void DivergedService::execute_here(Json order, Done done) {
  compared_config_ = parts_.data.state->config().digest();
  post([this, data = data(), order = std::move(order), done = std::move(done)] {
    Result<Json> result = order;
    if (!order.is_null()) result = execute_diverged_order(data, order, deliver_);
    Json rows = diverged_list_rows(directory_, node_).value_or(Json::array());
    while (rows.size() > kReportedRowsMax) rows.erase(rows.begin());
    asio::post(parts_.io, [this, done, result, rows, problems = diverged_problems(data)] {
      own_.update(problems);
      own_["rows"] = rows;
      done(result);
      send_report();
    });
  });
}

void DivergedService::execute_there(Json order, Done done) {
  if (!is_peer_connected())
    return done(failure("Node {} has these data, and is not connected.", text_of(peer_, "node")));
  if (awaits_answer_) return done(failure("The other node is busy with an earlier command."));
  order["id"] = std::to_string(Entropy().take_number());
  own_["order"] = std::move(order);
  awaits_answer_ = std::move(done);
  send_report();
}

void DivergedService::replay_automatically(Instant now) {
  const std::vector<std::string>& filters = parts_.config.auto_replay;
  if (filters.empty() || filters == replayed_filters_ || !has_open(own_) || now < auto_replay_at_)
    return;
  const bool can_forward = parts_.pair != nullptr && parts_.pair->forwarder().is_active() &&
                           parts_.pair->status().peer.in_sync;
  if (!parts_.runner.leads() && !can_forward) return;
  auto_replay_at_ = Instant::never();
  execute_here(Json{{"verb", "replay"}, {"filters", filters}}, [this, filters](
                                                                   const Result<Json>& totals) {
    auto_replay_at_ = parts_.clock.now() + kAutoReplayRetry;
    if (totals) replayed_filters_ = filters;
    parts_.log->warn("diverged.auto_replay: {}", totals ? json_text(*totals) : totals.error().text);
  });
}

void DivergedService::post(std::function<void()> job) {
  if (!worker_.is_started()) worker_.start("diverged");
  worker_.post(std::move(job));
}

bool DivergedService::is_peer_connected() const {
  return parts_.pair != nullptr && parts_.pair->status().peer.connected;
}

std::uint64_t DivergedService::open_messages() const {
  return part_of(own_, "open").value("messages", std::uint64_t{0}) +
         part_of(peer_, "open").value("messages", std::uint64_t{0});
}

}  // namespace tandemq
