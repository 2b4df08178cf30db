// LimitLog: logs a warning when a limit is reached, with the count and the last client, at most
// once in ten seconds per limit. Owned by ProblemLog; core thread.
#pragma once

#include "base/time.hpp"
#include "broker/telemetry/limit_hits.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <string>

namespace tandemq {

class LimitLog {
 public:
  explicit LimitLog(std::function<void(const std::string&)> warn) : warn_(std::move(warn)) {}

  // Logs the hits that are new since the last warning.
  void poll(const LimitHits& hits, Instant now);

 private:
  std::function<void(const std::string&)> warn_;
  std::array<std::uint64_t, kLimits> logged_{};
  std::array<Instant, kLimits> logged_at_{};
};

}  // namespace tandemq
