#include "daemon/node/backup_watch.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "storage/recovery/backup_status.hpp"

#include <memory>

namespace tandemq {

void BackupWatch::poll(DiskGuard& disk, const std::string& data_dir, Instant wall_time) {
  if (reading_.valid()) {
    if (reading_.wait_for(0s) != std::future_status::ready) return;
    report_ = reading_.get();
  }
  const auto result = std::make_shared<std::promise<Json>>();
  reading_ = result->get_future();
  disk.run(
      [result, data_dir, wall_time] { result->set_value(backup_report(data_dir, wall_time)); });
}

std::string BackupWatch::problem() const {
  const std::string state = text_of(report_, "state");
  const std::string reason = text_of(report_, "reason");
  const std::string at = format_time(Instant{report_.value("attempted_at", std::int64_t{0})});
  if (state == "unknown") return "has an unknown result: " + reason;
  if (state == "failed") return fmt::format("failed at {}: {}", at, reason);
  return state == "overdue" ? "has not run since " + at : "";
}

}  // namespace tandemq
