// Node: passes entries and samples to the timeline.
#include "alert/alert_text.hpp"
#include "base/fmt.hpp"
#include "node/node.hpp"

#include <array>
#include <utility>

namespace tandemq {

void Node::poll_timeline() {
  timeline_.set_limits({Days(config_.timeline.keep_days), config_.timeline.max_bytes});
  drain_recorder();
  if (pair_) pair_->links().share_timeline();  // The link may not have been ready for a report.
}

void Node::drain_recorder() {
  const auto drain = [this](timeline::Recorder& recorder) {
    if (recorder.empty()) return;
    std::vector<timeline::Entry> entries = recorder.take();
    for (timeline::Entry& entry : entries) {
      entry.at.ms = wall_ms(entry.at.ms);
      if (entry.last != Instant{}) entry.last.ms = wall_ms(entry.last.ms);
    }
    timeline_.add_all(std::move(entries));
  };
  if (primary_) drain(primary_->broker().context().telemetry.notes.recorder);
  drain(data_.notes.recorder);
  for (const Alert& alert : alerts_.take_queued()) {
    const Json fields = to_json(alert);
    timeline_.add({.at = clock_.wall(),
                   .kind = timeline::Kind::alert,
                   .subject = alert.subject,
                   .code = alert.kind.empty() ? text_of(fields, "event") : alert.kind,
                   .text = fmt::format("{}. {}", title_of(alert), alert.finding),
                   .data = json_text(fields)});
  }
}

void Node::take_sample(BrokerContext& context, std::uint64_t resident_bytes, Instant now) {
  if (!sampler_.is_due(now)) return;
  const auto sum = [](const std::array<std::uint64_t, 3>& by_qos) {
    return by_qos[0] + by_qos[1] + by_qos[2];
  };
  timeline::Sampler::Stats stats;
  stats.connections = context.clients.connections.size();
  stats.connects = context.telemetry.counters.connections_accepted;
  stats.received = sum(context.telemetry.counters.messages_received);
  stats.sent = sum(context.telemetry.counters.messages_sent);
  stats.queued = context.state.queued_count();
  stats.deepest_queue = context.state.deepest_queue();
  stats.dropped = context.telemetry.drops.total();
  stats.commit_ns = runner_.timings().commit_ns.snapshot();
  stats.fsync_ns = runner_.timings().fsync_ns.snapshot();
  stats.memory_bytes = resident_bytes;
  stats.disk_free_bytes = disk_guard_.free_bytes();
  if (pair_) stats.lag_records = pair_->status().replication.lag_records;
  if (const auto sample = sampler_.take(std::move(stats), now, now - clock_.ahead()))
    timeline_.add_sample(*sample);
}

}  // namespace tandemq
