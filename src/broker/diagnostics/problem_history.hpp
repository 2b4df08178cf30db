// ProblemHistory writes the start and the end of each problem to the timeline, and
// problem_episodes() reads them back. The history compares the open problems with those of its last
// poll, so it also notices a row that was evicted. Each node records the problems of its own
// machine. The primary records the others, and its successor records their end. Pure; owned by
// serve(), because the problems of a machine outlast a change of role.
#pragma once

#include "base/time.hpp"
#include "broker/telemetry/problems.hpp"
#include "storage/timeline/entry.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class ProblemHistory {
 public:
  // Each kind may record kBurst problems at once, and then one per kInterval. The others are summed
  // in one entry per kInterval.
  static constexpr int kBurst = 300;
  static constexpr Milliseconds kInterval = 1min;

  struct Observer {
    std::string_view node;
    bool leads = false;
    Instant now{};         // Log time.
    Milliseconds ahead{};  // Log time minus wall time.
  };
  // Returns the entries, in wall time, for the changes since the last call. Call it about twice a
  // second, in either role.
  std::vector<timeline::Entry> poll(const Problems& problems, const Observer& observer);
  // Prepares for the empty Problems of a new Node. The problems of this machine stay open until
  // that Node has had time to observe them. The others are left to the primary.
  void on_problems_lost();

 private:
  enum class Start : std::uint8_t { not_ours, recorded, summed };
  struct Known {
    Problem problem;
    Start start = Start::not_ours;
    // The time from which an absent problem has ended. Never: the new Node has not polled yet.
    Instant awaited_until{};
  };
  struct OfKind {
    std::map<std::string, Known> open;  // By subject.
    Instant rested_at{};                // The time from which a whole burst may be recorded again.
    std::uint64_t summed = 0;
    Instant summed_since = Instant::never();

    // Decides whether a problem that begins now gets entries of its own.
    Start admit(Instant now);
  };

  std::array<OfKind, kProblemKinds> kinds_;
};

// One period in which a problem was open. All times are log time.
struct ProblemEpisode {
  Problem problem;
  Instant ended_at = Instant::never();
  // Whether the end is unknown, because a node restarted or changed its role at `ended_at`.
  bool was_interrupted = false;
};

// Returns all episodes, by their start. `entries` are those of the kinds `problem`, `resolved` and
// `role`, oldest first. `current` is Problems::list(), taken after them, and `peer` is the node
// that is connected to this one, or empty.
std::vector<ProblemEpisode> problem_episodes(const std::vector<timeline::Entry>& entries,
                                             const std::vector<Problem>& current,
                                             std::string_view peer, Milliseconds ahead);

}  // namespace tandemq
