#include "server/core/primary.hpp"

#include "base/ensure.hpp"
#include "broker/step.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Milliseconds kDeferTime = 10ms;
// Pending changes of this size are sealed at once.
constexpr std::size_t kDeferBytesMax = 65'536;
constexpr std::size_t kDeferOutputsMax = 1'000;  // So are those with this many outputs.

// Moves the outputs out, and reserves the same capacity for the next batch.
Outputs take_all(Outputs& outputs) {
  Outputs taken = std::exchange(outputs, {});
  outputs.list.reserve(taken.list.size());
  outputs.bodies.reserve(taken.bodies.size());
  return taken;
}

bool is_message_traffic(const Event& event) {
  const auto* const received = std::get_if<Received>(&event);
  if (received == nullptr) return std::holds_alternative<ReceivedOnRoute>(event);
  return std::holds_alternative<mqtt::Publish>(received->packet) ||
         std::holds_alternative<mqtt::Ack>(received->packet);
}

// The batch has no record. Without this correction, its connections would wait for the next one.
void wait_only_for(Lsn last, const Outputs& outputs, Connections& connections) {
  for (const Output& output : outputs.list)
    if (Connection* connection = connections.find(output.connection)) connection->held_until = last;
}

}  // namespace

Primary::Primary(State& state, const Config& config, std::shared_ptr<const Access> access,
                 Term term, const Position& last, Lsn tables_at)
    : broker_(state, config, std::move(access)),
      materialiser_(state, tables_at),
      term_(term),
      position_(last) {
  ENSURE(last.term < term, "a term has one primary, once");
  materialiser_.set_unwritten_max(buffers().unwritten_bytes);
  effects_.next_lsn = position_.lsn + 1;
  gate_.release(position_.lsn, ready_);  // Earlier records are committed already.
  effects_.released = gate_.released();
}

void Primary::start(Instant now, const std::vector<ConfigPut>& puts) {
  const TermStart begin{term_, position_.lsn + 1};
  effects_.record.add(begin);
  broker_.context().state.apply(begin);
  for (const ConfigPut& put : puts) Step(broker_.context(), now, effects_).apply(put);
  broker_.start(now, effects_);
}

void Primary::step(Event&& event, Instant now) {
  const bool is_traffic = is_message_traffic(event);
  if (std::holds_alternative<Forwarded>(event) || std::holds_alternative<Receiving>(event))
    coalescing_.note_urgent(now);
  const std::uint64_t changes = effects_.record.count();
  broker_.step(std::move(event), now, effects_);
  // A DISCONNECT gets no response, but its will must not come back after a power loss.
  if (!is_traffic && effects_.record.count() != changes) last_awaited_ = effects_.next_lsn;
}

void Primary::tick(Instant now) {
  if (frozen_) return;
  if (materialiser_.is_collecting()) return materialiser_.continue_collecting(slice_is_over());
  broker_.tick(now, effects_);
}

Instant Primary::next_due() const {
  if (frozen_) return Instant::never();
  return std::min({broker_.next_due(), draft_due(), materialiser_.next_due(position_.lsn)});
}

Instant Primary::draft_due() const {
  return effects_.gathered_count > 0 ? window_end_ : draft_since_ + kDeferTime;
}

std::optional<Record> Primary::seal(Instant now, bool at_once) {
  if (!frozen_ && !is_between_pages()) broker_.retry_blocked(now, effects_);
  auto& counters = broker_.context().telemetry.counters;
  ++counters.batches;
  coalescing_.update(now, counters.messages_received[1] + counters.messages_received[2]);
  if (Outputs& free = effects_.at(CommitLevel::memory); !free.empty()) {
    free.bodies.empty() ? coalescing_.note_request() : coalescing_.note_urgent(now);
    ready_.push_back(take_all(free));
  }
  if (broker_.is_broadcasting()) return std::nullopt;
  if (frozen_) {
    has_dropped_changes_ = has_dropped_changes_ || !effects_.record.empty();
    effects_.record = {};  // Drops the changes of closing clients; this State ends with the role.
    hold_outputs();
    return std::nullopt;
  }
  const bool round = materialiser_.due(position_.lsn, now);
  const std::size_t held = effects_.output_count();
  std::optional<Record> record;
  if (effects_.record.empty()) {
    for (const Outputs& outputs : effects_.outputs)
      wait_only_for(position_.lsn, outputs, broker_.context().clients.connections);
  } else {
    draft_since_ = std::min(draft_since_, now);
    const bool may_wait = held <= effects_.gathered_count && held < kDeferOutputsMax &&
                          effects_.record.size() < kDeferBytesMax;
    if (may_wait && !at_once && !round && now < draft_due()) return std::nullopt;
    if (!may_wait) coalescing_.note_request();
    record = effects_.record.seal(position_, term_, now);
    position_ = record->position;
    effects_.next_lsn = position_.lsn + 1;
    was_window_used_ = is_gathering() && draft_since_ < window_end_ && window_end_ <= now;
    draft_since_ = Instant::never();
    const CommitWindow& window = broker_.context().policy.window;
    const Milliseconds length = syncs_ ? window.with_sync : window.without_sync;
    // `now` is rounded down, and the window must not be shorter than its setting.
    if (held > 0) window_end_ = now + (length == 0ms ? 0ms : length + 1ms);
    coalescing_.set_window(length + 1ms);
  }
  if (held > 0 || round || at_once) last_awaited_ = std::max(last_awaited_, position_.lsn);
  hold_outputs();
  if (round) materialiser_.collect(position_, now, slice_is_over());
  return record;
}

bool Primary::may_coalesce(Instant now) const {
  return coalescing_.is_on() && now < window_end_ && !broker_.context().policy.ack.has_immediate();
}

// If the batch has no record, its outputs wait for the previous one.
void Primary::hold_outputs() {
  effects_.gathered_count = 0;
  for (std::size_t i = 0; i < kCommitLevels; ++i) {
    const auto level = static_cast<CommitLevel>(i);
    Outputs& outputs = effects_.at(level);
    if (outputs.empty()) continue;
    Outputs taken = take_all(outputs);
    if (position_.lsn > gate_.released().at(level)) {
      gate_.hold(position_.lsn, level, taken);
    } else {
      ready_.push_back(std::move(taken));
    }
  }
}

void Primary::committed(const Committed& committed) {
  gate_.release(committed, ready_);
  effects_.released = gate_.released();
}

// Outputs at the node's own level need no special request.
Awaited Primary::awaited() const {
  const auto awaited = [this](CommitLevel level) {
    return level == broker_.context().policy.level ? UINT64_MAX : gate_.awaited(level);
  };
  return {awaited(CommitLevel::local), awaited(CommitLevel::written), awaited(CommitLevel::flushed),
          last_awaited_};
}

Lsn Primary::settled() const {
  return gate_.released().at(broker_.context().policy.level);
}

bool Primary::release_state(const std::function<void(const TableChanges&)>& write) {
  if (has_dropped_changes_ || !effects_.record.empty()) return false;
  materialiser_.continue_collecting();
  if (const auto changes = materialiser_.take(position_.lsn)) write(*changes);
  if (materialiser_.under_way()) tables_written();
  State& state = broker_.context().state;
  state.for_each_session([&state](const Session& session) {
    if (!session.persistent) state.apply(SessionEnded{session.id});
  });
  return true;
}

std::vector<Outputs> Primary::take_outputs() {
  return std::exchange(ready_, {});
}

std::optional<TableChanges> Primary::take_tables() {
  auto changes = materialiser_.take(settled());
  if (changes) {
    broker_.context().telemetry.counters.table_rows +=
        changes->puts.size() + changes->messages.size() + changes->kept.size() +
        changes->deletes.size();
  }
  return changes;
}

void Primary::tables_written() {
  materialiser_.written();
  const BufferSizes sizes = buffers();  // A reload may have changed the limit.
  materialiser_.set_unwritten_max(sizes.unwritten_bytes);
  broker_.context().state.keep_bodies_within(sizes.bodies_bytes);
}

BufferSizes Primary::buffers() const {
  const Config& config = broker_.context().policy.config;
  return buffer_sizes(config.memory, config.store);
}

std::vector<LoginToCheck> Primary::take_login_checks() {
  return std::exchange(effects_.checks, {});
}

std::optional<BodyRequest> Primary::take_body_request() {
  if (effects_.body_requests.empty()) return std::nullopt;
  return BodyRequest{broker_.context().ongoing.next_fetch++,
                     std::exchange(effects_.body_requests, {})};
}

void Primary::bodies_read(std::uint64_t request, const std::vector<MessageRef>& bodies,
                          const std::vector<MessageId>& failed, Instant now) {
  broker_.bodies_read(request, bodies, failed, now, effects_);
}

}  // namespace tandemq
