#include "server/core/scrubber.hpp"

#include "base/fmt.hpp"
#include "base/os/thread_name.hpp"
#include "config/config.hpp"
#include "config/text_files.hpp"
#include "replication/node_state.hpp"
#include "storage/store/read_failure.hpp"
#include "storage/store/rocks_store.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kScrubStepBytes = 256U << 10U;  // Read between two pauses.
// After slow reads the scrub makes up for at most this much time.
constexpr Seconds kScrubLagMax = 1s;

}  // namespace

Scrubber::Scrubber(const RocksStore& store, const Config& config, Logger& log, Instant now)
    : store_(store),
      log_(log),
      data_dir_(config.data_dir),
      bytes_per_day_(config.store.scrub_bytes_per_day),
      clears_damage_(!has_remote_node(config)),
      began_at_(now) {}

Scrubber::~Scrubber() {
  const std::scoped_lock lock(mutex_);
  stopping_ = true;
  stop_.notify_all();
}

void Scrubber::poll(Instant now) {
  const bool has_ended = pass_.valid() && pass_.wait_for(0s) == std::future_status::ready;
  if (has_ended && pass_.get()) completed_at_ = now;
  if (!is_due(now)) return;
  began_at_ = now;
  try {
    pass_ = std::async(std::launch::async, [this] { return run_pass(); });
  } catch (const std::system_error& error) {
    log_.warn("a scrub is skipped, because its thread cannot be started: {}", error.what());
  }
}

bool Scrubber::is_due(Instant now) const {
  if (bytes_per_day_ == 0 || pass_.valid()) return false;
  return now - began_at_ >= time_for(kPassBytesMin);
}

Microseconds Scrubber::time_for(std::uint64_t bytes) const {
  constexpr double kDaysMax = 365;  // Keeps the result in range at absurdly low rates.
  const std::chrono::duration<double, Days::period> days(
      std::min(static_cast<double>(bytes) / static_cast<double>(bytes_per_day_), kDaysMax));
  return std::chrono::duration_cast<Microseconds>(days);
}

bool Scrubber::run_pass() {
  name_thread("scrub");
  next_read_at_ = std::chrono::steady_clock::now();
  const std::uint64_t reports = store_.damage().count();
  const bool is_clean =
      verify_node_state() && store_.scrub([this](std::uint64_t bytes) { return pace(bytes); });
  if (is_clean && clears_damage_ && store_.damage().clear(reports))
    log_.info("a scrub has read all stored data without error");
  return is_clean;
}

// The file is replaced by rename, so a reader never sees a part of it.
bool Scrubber::verify_node_state() const {
  const std::string path = data_dir_ + "/node.state";
  std::error_code error;
  if (!std::filesystem::exists(path, error) && !error) return true;
  evict_from_page_cache(path);
  const Result<std::string> bytes = read_text_file(path);
  if (!bytes) {
    report_read_failure(store_.damage(), bytes.error().text);
    return false;
  }
  const Result<NodeState> state = decode_node_state(*bytes);
  if (!state)
    store_.damage().report(fmt::format("{} cannot be used: {}", path, state.error().text));
  return state.has_value();
}

bool Scrubber::pace(std::uint64_t bytes) {
  unpaced_bytes_ += bytes;
  if (unpaced_bytes_ < kScrubStepBytes) return true;
  next_read_at_ = std::max<Time>(next_read_at_, std::chrono::steady_clock::now() - kScrubLagMax) +
                  time_for(std::exchange(unpaced_bytes_, 0));
  std::unique_lock lock(mutex_);
  return !stop_.wait_until(lock, next_read_at_, [this] { return stopping_; });
}

}  // namespace tandemq
