#include "server/core/runner.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/os/tick.hpp"
#include "base/prefetch.hpp"
#include "server/core/split_outputs.hpp"
#include "storage/store/damage_report.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

// The event queue needs no limit: hubs stop reading while too many of their events are pending,
// logins wait in the core, and admin threads wait for their responses.
constexpr std::size_t kOutputsMax = 16'384;  // Per batch; about 2 MB.
// Ends a batch. With the largest packet added, its record still fits into a replication frame.
constexpr std::size_t kRecordBytes = 16U << 20U;
constexpr Milliseconds kPauseMin = 1ms;  // See Runner::pause_.

// Returns the first record that an output waits for, or UINT64_MAX.
Lsn first_held(const Gate& gate) {
  Lsn first = UINT64_MAX;
  for (std::size_t level = 0; level < kCommitLevels; ++level)
    first = std::min(first, gate.awaited(static_cast<CommitLevel>(level)));
  return first;
}

// A body leaves memory only after its row is written, so the tables must have each one in use.
void report_absent(const std::vector<MessageId>& absent, const State& state, DamageReport& damage) {
  for (const MessageId id : absent)
    if (state.holds(id) && !state.body(id))
      damage.report_permanent(fmt::format("message {} is missing from the tables", number(id)));
}

// Each pointer is followed one event after its own prefetch.
[[gnu::always_inline]] inline void prefetch_events(std::span<const Event> next) {
  if (next.size() < 4) return;
  prefetch(&next[3]);
  if (const auto* routed = std::get_if<ReceivedOnRoute>(&next[2])) prefetch(routed->message.get());
  if (const auto* routed = std::get_if<ReceivedOnRoute>(&next[1]))
    prefetch_bytes(routed->message->payload);
}

}  // namespace

template <class Value>
Runner::Backlog<Value>::Backlog(asio::io_context& io)
    : mailbox(kUnbounded, [this, &io] { asio::post(io, [this] { has_mail = true; }); }) {}

template <class Value>
void Runner::Backlog<Value>::drain() {
  has_mail = false;
  next = 0;
  mailbox.drain(drained);
}

Runner::Runner(asio::io_context& io, const Clock& clock, ConnectionLog& log)
    : io_(io), clock_(clock), log_(log), batches_(io), closures_(io), timer_(io) {}

void Runner::lead(const Config& config, Role role) {
  ENSURE(!role_, "a node becomes primary once");
  role_.emplace(std::move(role));
  role_->primary.broker().context().ongoing.slice_is_over = [this] { return slice_.is_over(); };
  committer_.emplace(
      role_->store, config,
      Committer::Callbacks{
          [this](Lsn written, Lsn flushed) {
            if (progress_.report(written, flushed)) post(nullptr);
          },
          [this] { post([](Primary& p, Instant) { p.tables_written(); }); }, role_->archived,
          [this] { return std::min(followed_.load(), site_followed_.load()); },
          [this] { return std::max(allowance_.load(), site_allowance_.load()); }, &timings_});
  active_committer_ = &*committer_;
  body_reader_.emplace(role_->store, [this](const BodiesRead& read) {
    post([this, read](Primary& p, Instant now) {
      report_absent(read.absent, p.broker().state(), role_->store.damage());
      p.bodies_read(read.request, read.bodies, read.failed, now);
    });
  });
  finish_batch(clock_.now());
}

std::uint8_t Runner::add_sink(Sink sink) {
  ENSURE(sinks_.size() < 256, "a connection id has 8 bits for its sink");
  sinks_.push_back(std::move(sink));
  unreported_events_.push_back(0);
  return static_cast<std::uint8_t>(sinks_.size() - 1);
}

void Runner::put_events(std::uint8_t sink, std::vector<Event>& events) {
  batches_.mailbox.put({sink, true, std::exchange(events, {})});
}

void Runner::put_login_result(PasswordChecked result) {
  Batch batch{connection_sink(result.connection), false, {}};
  batch.events.emplace_back(std::move(result));
  batches_.mailbox.put(std::move(batch));
}

void Runner::post(Closure closure, std::function<void()> otherwise) {
  closures_.mailbox.put({std::move(closure), std::move(otherwise)});
}

void Runner::run_events(std::uint8_t sink, std::vector<Event>& events) {
  begin_step();
  const bool is_busy =
      pause_.count() > 0 || batches_.has_mail || (batches_.has_drained() && !is_coalescing_);
  if (is_busy || role_->feed.switchover().is_under_way()) {
    batches_.has_mail = true;  // At once, so that later events do not overtake these.
    return put_events(sink, events);
  }
  const std::size_t count = events.size();
  if (!batches_.has_drained()) batches_.drain();
  batches_.drained.push_back({sink, true, std::exchange(events, {})});
  role_->primary.broker().context().ongoing.events_until = clock_.now();
  if (!is_coalescing_) run_slice();
  events.reserve(count);
}

void Runner::run(const Closure& closure) {
  const Instant now = clock_.now();
  closure(role_->primary, now);
  finish_batch(now);
}

void Runner::loop(LoopOptions options) {
  options_ = std::move(options);
  const auto time_this_thread = [this] { step_timer_.emplace(timings_.long_step_ns); };
  spare_.emplace(options_.blocked_max,
                 SpareThread::Loop{[this] { return run_step(); },
                                   [this] { asio::post(io_, [] {}); }, time_this_thread});
  time_this_thread();
  while (run_step()) continue;
  spare_.reset();
}

// Returns false once the io_context has stopped.
bool Runner::run_step() {
  if (io_.stopped()) {
    stop_polling();
    if (const auto on_stopped = std::exchange(options_.on_stopped, nullptr)) on_stopped();
    return false;
  }
  const bool has_outputs = std::exchange(has_new_outputs_, false);
  if (active_committer_ != nullptr && active_committer_->has_new_records()) {
    write_log(has_outputs);
  } else if (pause_.count() > 0) {
    serve_others();
  } else if (!has_work()) {
    wait_for_work();
  } else if (role_ && !retired_) {
    run_slice();
  } else {
    reject_pending();
  }
  end_step();
  return true;
}

// A busy core leaves the write to the writer thread, which can use another processor. The
// outputs of the last step may still have to be sent, and must not wait for a sync.
void Runner::write_log(bool has_outputs) {
  if (pause_.count() > 0 || has_work() || spare_->has_loop() ||
      (has_outputs && active_committer_->flushes())) {
    active_committer_->wake_writer();
  } else {
    active_committer_->write_directly(*spare_);
  }
}

void Runner::end_step() {
  const auto took = std::chrono::floor<Milliseconds>(step_timer_->end_step());
  if (took >= options_.long_step)
    options_.on_long_step(took, blamed_.empty() ? "network or replication traffic" : blamed_);
  blamed_.clear();
}

// Remembers the operation that began at `began`, if it is the first to take half of a long step.
void Runner::blame(std::string_view operation, Instant began) {
  if (!slice_.is_over() || !blamed_.empty() || clock_.now() - began < options_.long_step / 2)
    return;
  blamed_ = operation;
  const std::string_view topic =
      role_->primary.broker().context().telemetry.history.last_topic(began);
  if (!topic.empty()) blamed_ += fmt::format(", last for the topic '{}'", topic);
}

// Client events wait during a switchover. Everything waits once the standby has been asked to take
// over.
bool Runner::has_work() const {
  if (!role_ || retired_) return closures_.has_any() || batches_.has_any();
  const Switchover& switchover = role_->feed.switchover();
  if (switchover.has_offered_lead()) return false;
  if (closures_.has_any() || role_->primary.is_between_pages()) return true;
  if (role_->primary.waits_for_tables()) return false;
  return tick_is_due_ || (batches_.has_any() && !switchover.is_under_way());
}

// One round of the io_context would not do: the link moves 272 KB in a round, and a
// request to the witness takes several. The limit keeps the handlers from starving the slices in
// turn.
void Runner::serve_others() {
  stop_polling();
  const auto until = std::chrono::steady_clock::now() + pause_;
  while (io_.poll_one() > 0 && std::chrono::steady_clock::now() < until) {
    committer_->wake_writer();
    end_step();
  }
  pause_ = {};
}

// The timer is set for the end of the commit window at the latest, so polling never extends that.
void Runner::wait_for_work() {
  if (!role_ || retired_ || !role_->primary.may_coalesce(clock_.now())) {
    stop_polling();
  } else if (!is_polling_) {
    return poll_sinks();
  }
  io_.run_one();
}

void Runner::poll_sinks() {
  is_polling_ = is_coalescing_ = true;
  for (const Sink& sink : sinks_)
    if (sink.poll) sink.poll(true);
  is_coalescing_ = false;
}

void Runner::stop_polling() {
  if (!std::exchange(is_polling_, false)) return;
  for (const Sink& sink : sinks_)
    if (sink.poll) sink.poll(false);
}

void Runner::retire() {
  retired_ = true;
  stop_polling();
}

void Runner::reject_pending() {
  batches_.drain();
  batches_.drained.clear();
  closures_.drain();
  for (const Posted& posted : std::exchange(closures_.drained, {}))
    if (posted.otherwise) posted.otherwise();
}

// Events, closures and the tick each get a slice, so that none of them starves another.
void Runner::run_slice() {
  begin_step();
  const auto began = std::chrono::steady_clock::now();
  Primary& primary = role_->primary;
  const bool switches_over = role_->feed.switchover().is_under_way();
  const auto may_tick = [&primary] {
    return !primary.broker().has_deferred() && !primary.is_between_pages() &&
           !primary.waits_for_tables();
  };
  Instant now = clock_.now();
  slice_ = {};
  // A broadcast is sealed, and closures get their turn, before an event can begin the next one.
  const bool takes_events = !switches_over && !primary.broker().is_broadcasting();
  if (primary.broker().has_deferred() || primary.is_between_pages()) primary.tick(now);
  blame("continuing earlier work", now);
  if (takes_events && !primary.waits_for_tables()) step_events(now);
  blame("handling a client's packet", now);
  const bool only_events = !closures_.has_any();
  run_closures(now);
  blame("a command or a periodic check", now);
  now = clock_.now();
  // Timers run behind the events that were drained together, which may prevent a timeout.
  const bool events_remain = batches_.has_drained() && !switches_over;
  if (!events_remain && may_tick() && primary.next_due() <= now) {
    slice_ = {};
    primary.tick(now);
    blame("a timer, such as a will or an expiry", now);
    now = clock_.now();
  }
  slice_ = {};
  finish_batch(now, only_events);
  blame("writing the log and the tables", now);
  const auto took = std::chrono::steady_clock::now() - began;
  if (has_work() || took >= TimeSlice::kLength)
    pause_ = std::max<std::chrono::steady_clock::duration>(took, kPauseMin);
}

void Runner::step_events(Instant now) {
  Broker& broker = role_->primary.broker();
  const FullTimeSlice full;
  if (!batches_.has_drained()) {
    batches_.drain();
    broker.context().ongoing.events_until = now;
  }
  while (batches_.has_drained() && !broker.has_deferred() && !role_->primary.is_between_pages()) {
    Batch& batch = batches_.drained[batches_.next];
    if (next_event_ == batch.events.size()) {
      batch = {};
      next_event_ = 0;
      ++batches_.next;
      continue;
    }
    prefetch_events(std::span(batch.events).subspan(next_event_));
    step(batch.events[next_event_++], now);
    if (batch.counted) {
      ++unreported_events_[batch.sink];
      has_unreported_events_ = true;
    }
    // A fan-out multiplies outputs, so flush them early to the outboxes, which are bounded.
    const Effects& effects = role_->primary.effects();
    if (effects.output_count() >= kOutputsMax || effects.record.size() >= kRecordBytes)
      finish_batch(clock_.now());
    if (slice_.is_over() && (!is_polling_ || full.is_over())) return;
  }
}

void Runner::run_closures(Instant now) {
  if (!closures_.has_any()) return;
  if (!closures_.has_drained()) closures_.drain();
  slice_ = {};
  while (closures_.has_drained() && !role_->primary.is_between_pages()) {
    const Posted posted = std::exchange(closures_.drained[closures_.next++], {});
    if (!posted.closure) continue;
    posted.closure(role_->primary, now);
    if (slice_.is_over()) return;
  }
}

void Runner::step(Event& event, Instant now) {
  if (const auto* closed = std::get_if<Closed>(&event)) {
    // A connection that sent nothing is a load balancer's port check.
    const Connection* connection = find_connection(closed->connection);
    if (connection != nullptr && connection->phase != ConnectionPhase::opened &&
        !is_hidden(*connection))
      log_.closed(*connection, closed->cause, now);
  }
  role_->primary.step(std::move(event), now);
  if (!role_->primary.broker().context().clients.accepted.empty()) log_accepted(now);
}

void Runner::log_accepted(Instant now) {
  std::vector<ConnectionId>& accepted = role_->primary.broker().context().clients.accepted;
  for (const ConnectionId id : std::exchange(accepted, {})) {
    const Connection* connection = find_connection(id);
    if (connection == nullptr) continue;
    if (!is_hidden(*connection)) log_.connected(*connection, now);
  }
}

// An open problem summarises these lines once a minute.
bool Runner::is_hidden(const Connection& connection) const {
  const BrokerContext& context = std::as_const(role_->primary.broker()).context();
  return context.telemetry.notes.problems.hides_connections(connection.client_id);
}

const Connection* Runner::find_connection(ConnectionId id) const {
  return std::as_const(role_->primary.broker()).context().clients.connections.find(id);
}

void Runner::take_log_progress() {
  const auto [written, flushed] = progress_.take(role_->feed.quorum().write_awaited());
  role_->feed.local(written, flushed);
}

void Runner::finish_batch(Instant now, bool only_events) {
  if (retired_) return;
  Primary& primary = role_->primary;
  Feed& feed = role_->feed;
  take_log_progress();
  primary.set_frozen(feed.switchover().has_offered_lead());
  primary.set_syncing(feed.quorum().syncs_commits());
  log_accepted(now);
  const std::size_t held_before = primary.gate().held_count();
  auto record =
      primary.seal(now, feed.comparison().wants_part() || feed.switchover().is_under_way());
  if (primary.gate().held_count() > held_before) commit_timer_.held(primary.position().lsn);
  const bool is_record_open = primary.broker().is_broadcasting();
  // A message that only joins the commit window changes nothing for the log or the standby.
  if (!only_events || is_record_open || !primary.is_gathering() || feed.next_due() <= now) {
    feed.set_record_open(is_record_open);
    feed.await(primary.awaited());
    if (record) {
      feed.append(*record, now);
      committer_->append(std::move(*record), feed.quorum().needs_flush());
    }
    if (!is_record_open) feed.send_comparison();  // The State matches the log.
    if (feed.next_due() <= now) feed.tick(now);
    take_log_progress();  // Commits may now depend on more of the local log.
    role_->replicate(now);
    commit();
  }
  if (auto changes = primary.take_tables()) committer_->write_tables(std::move(*changes));
  if (auto request = primary.take_body_request()) body_reader_->read(std::move(*request));
  for (LoginToCheck& check : primary.take_login_checks()) role_->check_login(std::move(check));
  for (Outputs& outputs : primary.take_outputs()) execute(std::move(outputs));
  // The fast path takes this report to mean that the publisher's next messages may follow.
  if (has_unreported_events_ && !is_record_open) report_processed_events();
  tick_is_due_ = primary.next_due() <= now;
  set_timer(now);
}

void Runner::commit() {
  Feed& feed = role_->feed;
  if (feed.quorum().levels() != role_->primary.gate().released()) {
    role_->primary.committed(feed.quorum().levels());
    commit_timer_.released(first_held(role_->primary.gate()));
    feed.await(role_->primary.awaited());
  }
  committer_->set_flush(feed.quorum().needs_flush());
  allowance_ = feed.log_allowance();  // First, because Committer reads it second.
  followed_ = feed.needed_from();
}

// Withholding this report is the backpressure of a slow disk or a lagging standby.
void Runner::report_processed_events() {
  const std::uint64_t backlog_max = role_->primary.buffers().backlog_bytes;
  if (committer_->backlog_bytes() > backlog_max || role_->feed.is_lagging()) return;
  has_unreported_events_ = false;
  for (std::size_t sink = 0; sink < unreported_events_.size(); ++sink) {
    const std::size_t count = std::exchange(unreported_events_[sink], 0);
    if (count > 0) sinks_[sink].events_taken(count);
  }
}

void Runner::finish() {
  if (!role_) return;
  const Instant now = clock_.now();
  const bool frozen = role_->feed.switchover().has_offered_lead();
  role_->primary.set_frozen(frozen);
  role_->primary.broker().finish_broadcasts(now, role_->primary.effects());
  role_->primary.broker().context().ongoing.slice_is_over = nullptr;  // No further one begins.
  // Deferred work includes dead letters, whose messages are already dropped.
  while (!frozen && role_->primary.broker().has_deferred() &&
         role_->primary.effects().record.size() < kRecordBytes)
    role_->primary.tick(now);
  if (auto record = role_->primary.seal(now, true)) {
    role_->feed.append(*record, now);
    committer_->append(std::move(*record), true);
  }
  role_->replicate(now);
  committer_->stop();
}

void Runner::execute(Outputs&& outputs) {
  if (outputs.empty()) return;
  has_new_outputs_ = true;
  if (have_one_sink(outputs)) {
    sinks_[connection_sink(outputs.list.front().connection)].execute(std::move(outputs));
    return;
  }
  split_outputs(std::move(outputs), by_sink_);
  for (std::size_t sink = 0; sink < by_sink_.size(); ++sink) {
    if (!by_sink_[sink].empty()) sinks_[sink].execute(std::exchange(by_sink_[sink], {}));
  }
}

void Runner::set_timer(Instant now) {
  if (is_polling_ && timer_at_ <= now) return;  // Rearming would cancel the poll that is due.
  // An early timer costs only an idle tick, whereas rearming for each new deadline would cost a
  // system call per batch. A timer that this batch has overtaken is rearmed.
  const Instant tick_at = tick_is_due_ ? Instant::never() : role_->primary.next_due();
  const Instant own_due = std::min(tick_at, role_->primary.expected_seal(now));
  // A ping may leave at any time within its millisecond, and so shares the wake-up of a tick.
  const Instant feed_due = role_->feed.next_due();
  const bool shares_tick = feed_due < own_due && feed_due > now;
  const Instant due = shares_tick ? feed_due + 1ms : std::min(own_due, feed_due);
  if (due.is_never() || (due >= timer_at_ && (timer_at_ > now || due <= now))) return;
  timer_at_ = due;
  const Nanoseconds left = clock_.until(due);
  const auto expiry = std::chrono::steady_clock::now() + left;
  timer_.expires_at(shares_tick ? tick_before(expiry, 1ms) : expiry);
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;  // It was rearmed.
    begin_step();
    timer_at_ = Instant::never();
    if (is_polling_) poll_sinks();
    const Instant at = clock_.now();
    tick_is_due_ = role_->primary.next_due() <= at;
    if (pause_.count() > 0 || !has_work()) finish_batch(at);  // Otherwise a slice follows at once.
  });
}

}  // namespace tandemq
