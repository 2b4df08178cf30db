#include "sink/postgresql/sink_service.hpp"

#include "base/fmt.hpp"
#include "mqtt/topic/name.hpp"
#include "sink/sink_process.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

constexpr Milliseconds kPauseMin = 500ms;
constexpr Milliseconds kPauseMax = 10s;
constexpr Milliseconds kDatabasePoll = 30s;  // Finds a wrong password early, even on a standby.
constexpr Milliseconds kRefusedPoll = 3s;    // Clears the problem soon after a replay.
constexpr Seconds kSlowWrite = 15s;          // Longer than the connect timeout.
// Limits the rate of transactions, each of which flushes the database's disk. The rows are safe in
// the broker meanwhile.
constexpr Milliseconds kBatchInterval = 200ms;

}  // namespace

SinkService::SinkService(asio::io_context& io, const PostgresqlSettings& settings)
    : io_(io),
      settings_(settings),
      database_(settings_),
      queue_(settings_.batch),
      link_(io, settings_.session,
            {.changed =
                 [this] {
                   if (link_.connected()) join_session();
                   log_broker_state();
                   write_next_batch();
                 },
             .messages =
                 [this](std::vector<SinkMessage>&& messages) {
                   join_session();
                   queue_.add(std::move(messages));
                   write_next_batch();
                 },
             .has_room = [this] { return queue_.has_room(); },
             .acks =
                 [this](const std::vector<mqtt::Ack>&) {
                   if (session_) session_->storing = false;
                   acknowledge();
                 },
             .lost =
                 [this] {
                   session_.reset();
                   queue_.connection_lost();
                 }}),
      standby_reporter_(io, settings_.session.broker_port, settings_.session.client_id),
      poll_timer_(io),
      slow_timer_(io),
      pace_timer_(io) {
  worker_.start("database");
}

void SinkService::start() {
  link_.start();
  write({});
}

// Continues from the broker's position, because the other node's sink may have written since.
void SinkService::join_session() {
  if (session_) return;
  const CommitWatch watch(link_.welcome().position.value_or(""));
  session_ = BrokerSession{watch, watch.position()};
  worker_.post([this] { database_.forget_births(); });
}

// Starts a batch unless one is running or it is too soon. After a pause, a row is written at once.
void SinkService::write_next_batch() {
  if (writing_ || database_error_ != "") return;
  if (session_ && !session_->has_written) return write({});  // Looks for the watched row.
  if (std::chrono::steady_clock::now() < pace_timer_.expiry() && !queue_.has_full_batch()) return;
  std::vector<SinkMessage> batch = queue_.begin();
  if (batch.empty()) return;
  pace_timer_.expires_after(kBatchInterval);
  pace_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) write_next_batch();
  });
  write(std::move(batch));
}

void SinkService::write(std::vector<SinkMessage>&& batch) {
  writing_ = true;
  slow_timer_.expires_after(kSlowWrite);
  slow_timer_.async_wait([this](const asio::error_code& error) {
    if (error || !writing_ || slow_timer_.expiry() > std::chrono::steady_clock::now()) return;
    std::string reason = fmt::format(
        "a write has not finished within {} s; look in pg_stat_activity for a lock on the table, "
        "or a wait for a synchronous standby",
        kSlowWrite.count());
    if (database_error_.value_or("") != "") reason += "; before that: " + *database_error_;
    set_database_state(reason);
  });
  if (session_) session_->has_written = true;
  worker_.post([this, messages = std::move(batch),
                watch = session_ ? session_->watch : CommitWatch()]() mutable {
    std::vector<SinkRow> rows;
    for (SinkMessage& message : messages) rows.push_back(make_row(std::move(message)));
    StoredRows result = database_.write(rows, watch);
    std::ranges::move(rows, messages.begin());  // The queue takes them back after a failure.
    asio::post(io_, [this, messages = std::move(messages), result = std::move(result), watch,
                     refused = database_.refused_count()]() mutable {
      update_watch(std::move(watch));
      on_write_done(std::move(messages), result, refused);
    });
  });
}

void SinkService::on_write_done(std::vector<SinkMessage>&& batch, const StoredRows& result,
                                std::uint64_t refused_count) {
  rows_ += result.rows;
  if (!result.refused.empty())
    sink_warn(
        fmt::format("{}. They are kept in {}.", result.refused, refused_table(settings_.table)));
  // While writing_ is set, a report cannot start the next batch.
  set_refused_count(refused_count);
  set_database_state(result.failure);
  writing_ = false;
  if (!batch.empty() && result.failure.empty()) {
    const std::vector<std::uint16_t> packet_ids = queue_.written();
    if (session_) std::ranges::copy(packet_ids, std::back_inserter(session_->written));
  } else if (!batch.empty()) {
    queue_.failed(std::move(batch));
  }
  acknowledge();
  write_next_batch();
}

// Ignores a write that began before this connection. The broker has not received its position, so
// the next write finds the same loss.
void SinkService::update_watch(CommitWatch&& watch) {
  if (!session_ || !session_->has_written) return;
  session_->watch = std::move(watch);
  const std::string loss = session_->watch.take_loss();
  if (loss.empty()) return;
  sink_warn(fmt::format("The table {} has lost rows: {}.", settings_.table, loss));
  link_.report_event(mqtt::SinkReport::lost_rows, loss, 1);
  session_->position_due = true;
}

// Sends the position and then the acknowledgements that it covers, and resumes reading. A position
// costs the broker a commit, so QoS 0 messages get one only at each poll.
void SinkService::acknowledge() {
  if (!session_ || session_->storing || (session_->written.empty() && !session_->position_due))
    return link_.acknowledge({});
  const std::string& id = settings_.session.client_id;
  const bool can_store =
      id.starts_with(kSinkPrefix) && is_valid_name(id) && link_.welcome().qos_max > 0;
  const std::string position = session_->watch.position();
  session_->position_due = false;
  session_->storing = can_store && std::exchange(session_->position, position) != position;
  std::vector<mqtt::Packet> packets;
  if (session_->storing) packets.emplace_back(position_packet(position));
  link_.send(packets);
  link_.acknowledge(std::exchange(session_->written, {}));
}

void SinkService::set_refused_count(std::uint64_t count) {
  const std::string text =
      count == 0 ? ""
                 : fmt::format("the table {} holds {}{}", refused_table(settings_.table), count,
                               count == Database::kCountMax ? " or more" : "");
  if (std::exchange(refused_, text) == text) return;
  link_.report(mqtt::SinkReport::refused_rows, text);
  schedule_poll(poll_interval());
  update_status();
}

Milliseconds SinkService::poll_interval() const {
  return refused_.empty() ? kDatabasePoll : kRefusedPoll;
}

void SinkService::set_database_state(const std::string& reason) {
  const bool is_new = reason != database_error_;
  database_error_ = reason;
  if (is_new && reason.empty())
    sink_inform(fmt::format("The database accepts rows for {}.", settings_.table));
  if (is_new && !reason.empty())
    sink_warn("The database accepts no rows, so messages wait in the broker: " + reason);
  pause_ = reason.empty() ? 0ms : std::clamp(pause_ * 2, kPauseMin, kPauseMax);
  if (!is_new && reason.empty()) return;
  link_.report(mqtt::SinkReport::stalled, reason);
  schedule_poll(reason.empty() ? poll_interval() : pause_);
  update_status();
}

void SinkService::schedule_poll(Milliseconds pause) {
  poll_timer_.expires_after(pause);
  poll_timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    update_status();
    if (session_) session_->position_due = true;
    if (!writing_) write(queue_.begin());
    if (database_error_ == "") schedule_poll(poll_interval());
  });
}

void SinkService::log_broker_state() {
  if (link_.connected()) {
    sink_inform(fmt::format("Connected to the broker at {}.", settings_.session.broker));
  } else {
    sink_inform(fmt::format("Waiting for the broker at {}: {}", settings_.session.broker,
                            link_.last_error()));
  }
  update_status();
}

void SinkService::update_status() {
  standby_reporter_.set(link_.connected() ? "" : database_error_.value_or(""));
  std::string status = fmt::format("Writing to {}: {} rows.", settings_.table, rows_);
  if (!refused_.empty()) status += fmt::format(" Refused rows: {}.", refused_);
  if (const std::string filter = link_.unsubscribed(); !filter.empty())
    status += fmt::format(" Cannot subscribe to {}.", filter);
  if (!link_.connected()) status = "Waiting for the broker: " + link_.last_error();
  if (database_error_.value_or("") != "")
    status = "Messages wait because the database accepts no rows: " + *database_error_;
  if (std::exchange(status_, status) != status) set_sink_status(status);
}

}  // namespace tandemq
