// ChangeHarm counts the stored messages, sessions and wills that a new configuration would harm. It
// reads only the State, so it also works on a standby and on the data of a stopped node.
//
// Stricter access rules and logins never count, because a revocation must not wait for anybody.
#pragma once

#include "bridge/bridge_settings.hpp"
#include "broker/policy.hpp"
#include "broker/telemetry/queue_levels.hpp"
#include "config/config.hpp"
#include "storage/state/state.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace tandemq {

class ChangeHarm {
 public:
  // `bridges` has all bridges if they change. The queues of `deleted_users` are discarded.
  ChangeHarm(const Config& before, const Config& after,
             const std::optional<std::vector<BridgeSettings>>& bridges,
             std::set<std::string> deleted_users = {});

  // Returns whether nothing is left to count. For most changes that holds from the start.
  [[nodiscard]] bool is_done() const { return is_done_; }
  // Examines the next sessions, for about a millisecond, on the thread that owns the State.
  void count_page(const State& state);
  // Counts all remaining pages, and returns sentences().
  std::vector<std::string> count_all(const State& state);
  // Returns a sentence for each kind of harm, once the count is done. Any thread; parses the old
  // settings of the bridges that change.
  [[nodiscard]] std::vector<std::string> sentences() const;

 private:
  struct Tally {
    std::uint64_t sessions = 0;
    std::uint64_t messages = 0;

    void add(std::uint64_t session_messages);
  };

  void count_queue(const State& state, const Session& session);
  [[nodiscard]] bool shortens(const Session& session) const;
  void describe(const State& state);

  LimitsConfig before_;
  LimitsConfig after_;
  bool drops_more_;  // Whether more topics may get the policy drop_oldest.
  std::string cluster_;
  std::map<std::string, BridgeSettings> bridges_;  // The new settings, by name.
  std::vector<std::string> replaced_bridges_;      // The stored texts that these settings replace.
  std::set<std::string> deleted_users_;
  ExpiryPolicy expiry_before_;
  ExpiryPolicy expiry_after_;
  bool changes_expiry_ = false;
  TopicCursor retained_;
  std::uint64_t expiring_ = 0;
  bool is_done_ = false;
  std::size_t next_session_ = 1;
  std::uint64_t next_sequence_ = 0;  // The position in the queue of `next_session_`.
  Tally excess_;
  bool is_excess_estimated_ = false;
  Tally discarded_;
  std::uint64_t shortened_sessions_ = 0;
  std::vector<std::string> sentences_;
};

}  // namespace tandemq
