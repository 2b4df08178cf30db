#include "daemon/node/machine_watch.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/platform.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// The space that the log and a compaction may take for a while.
constexpr double kStoreToothBytes = 256U << 20U;
constexpr Milliseconds kSlowSync = 50ms;
constexpr Milliseconds kSyncCountPeriod = 10min;
constexpr std::uint64_t kSlowSyncsMin = 10;
constexpr Milliseconds kMachineReportInterval = 10s;

}  // namespace

std::string MachineWatch::check_space(std::uint64_t free_bytes, Instant now) {
  const std::uint64_t limit = config_.store.low_bytes;
  const std::uint64_t room = free_bytes - std::min(free_bytes, limit);
  forecast_.add(static_cast<double>(room), now);
  const double noise = std::min(kStoreToothBytes, static_cast<double>(room) / 2);
  const bool is_near = room < limit + (is_filling_ ? limit / 4 : 0);
  is_filling_ = is_near || forecast_.needs_warning(is_filling_, noise);
  if (!is_filling_ || free_bytes < limit) return {};  // Below the limit, the problem is disk_full.
  std::string text = format_bytes(room) + " left until new messages are refused";
  if (const auto left = forecast_.time_left()) text += ", " + describe_time_left(*left);
  return text;
}

std::string MachineWatch::check_speed(const Histogram& fsync_ns, Instant now) {
  counted_at_ = std::min(counted_at_, now);
  if (now - counted_at_ < kSyncCountPeriod) return slowness_;
  counted_at_ = now;
  const Histogram::Snapshot all = fsync_ns.snapshot();
  std::uint64_t all_slow = 0;
  for (std::size_t i = 0; i < all.bounds.size(); ++i)
    if (Nanoseconds(all.bounds[i]) >= kSlowSync) all_slow += all.counts[i + 1];
  const std::uint64_t syncs = all.count - std::exchange(syncs_, all.count);
  const std::uint64_t slow = all_slow - std::exchange(slow_syncs_, all_slow);
  slowness_.clear();
  if (slow >= kSlowSyncsMin && 100 * slow > syncs)
    slowness_ = fmt::format("{} of {} syncs took over {} ms", slow, syncs, kSlowSync.count());
  return slowness_;
}

void MachineWatch::poll(Problems& problems, const Readings& readings, Instant now) {
  std::string ours;
  const auto add = [&](ProblemKind kind, const std::string& subject, const std::string& detail,
                       const std::string& other) {
    if (!detail.empty()) ours += encode_problem({kind, subject, {}, detail, other, {}, {}});
  };
  const std::string& node = config_.node_id;
  add(ProblemKind::disk_filling, node, check_space(readings.free_bytes, now), config_.data_dir);
  add(ProblemKind::slow_disk, node, check_speed(readings.fsync_ns, now), config_.data_dir);
  for (const auto& [check, text] : readings.doctor_warnings)
    add(ProblemKind::doctor, fmt::format("{} ({})", node, check), text,
        advice_for(Advice::doctor_command));
  if (ours.size() != report_.size() || now - reported_at_ >= kMachineReportInterval) {
    report_ = ours;
    reported_at_ = now;
  }
  for (const Problem& one : decode_problems(ours.append(readings.peer_report)))
    problems.record({one.kind, one.subject, {}, one.detail, one.other, 0}, now);
  // Only a primary logs that a problem is resolved, and a disk that is now full is no good news.
  const bool is_logged = readings.leads && readings.free_bytes >= config_.store.low_bytes;
  for (const auto kind : {ProblemKind::disk_filling, ProblemKind::slow_disk, ProblemKind::doctor})
    for (const Problem& one : problems.open(kind))
      if (one.last != now)
        is_logged ? problems.resolve(kind, one.subject) : problems.end(kind, one.subject);
}

}  // namespace tandemq
