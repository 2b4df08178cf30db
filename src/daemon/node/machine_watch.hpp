// MachineWatch finds a disk that fills up or is slow, and adds the warnings that `tandemqctl
// doctor` has submitted. The nodes exchange these problems, so that either lists those of both
// machines. Pure; owned by Node, in either role.
#pragma once

#include "base/fill_forecast.hpp"
#include "base/histogram.hpp"
#include "base/time.hpp"
#include "broker/telemetry/problems.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace tandemq {

class MachineWatch {
 public:
  struct Readings {
    std::uint64_t free_bytes = 0;
    const Histogram& fsync_ns;
    const std::map<std::string, std::string>& doctor_warnings;
    ByteView peer_report{};  // The peer's report(); empty without a connection.
    bool leads = false;
  };

  explicit MachineWatch(const Config& config) : config_(config) {}

  // Records the problems of both machines, and resolves those that have ended. Call it about twice
  // a second.
  void poll(Problems& problems, const Readings& readings, Instant now);
  // Returns this machine's problems for the peer. Their figures change at most every 10 s.
  [[nodiscard]] const std::string& report() const { return report_; }

 private:
  // Both return the detail of their problem, or "" if there is none.
  std::string check_space(std::uint64_t free_bytes, Instant now);
  std::string check_speed(const Histogram& fsync_ns, Instant now);

  const Config& config_;
  FillForecast forecast_;
  bool is_filling_ = false;
  Instant counted_at_ = Instant::never();  // The time of the next two counts.
  std::uint64_t syncs_ = 0;
  std::uint64_t slow_syncs_ = 0;
  std::string slowness_;
  std::string report_;
  Instant reported_at_;
};

}  // namespace tandemq
