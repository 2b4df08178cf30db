// src/server/alert tells people about failovers and problems, by webhook and mail, and calls a
// heartbeat URL. AlertRules decides what is sent and when, alert_text formats it, and AlertService
// passes it to one AlertSender for each channel. docs/guides/alerts.md describes the behaviour.
//
// AlertRules turns the state of a node into messages. The primary reports failovers and the
// problems of the broker. Each node reports the problems of its own machine, in either role. A
// standby runs the same rules on its copy of the primary's problems and sends nothing, so that it
// knows after a takeover which ones have been announced. Pure; owned by AlertService.
#pragma once

#include "base/time.hpp"
#include "broker/telemetry/problems.hpp"
#include "config/alerts/alert_config.hpp"
#include "failover/role_event.hpp"
#include "server/alert/alert.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

// The state of a node at one moment.
struct AlertFacts {
  enum class Standing : std::uint8_t {
    leads,
    follows,  // It is connected to a primary.
    lost,     // It is a node of a pair, and has no primary.
    aside,    // It is stopping, or is a follower that is cut off from the other site.
  };

  std::string node;
  Standing standing = Standing::aside;
  bool serves = false;     // Whether it leads, and clients can use it.
  bool is_whole = false;   // Whether the standby could take over, and nothing is set aside.
  std::string failover{};  // The result of failover_reason(), in the first poll after a promotion.
  std::string advice{};    // Sentences on why a node that is `lost` waits; may be empty.
  Instant steady{};        // The time on a clock that never steps.
  Instant log_time{};      // The time on the clock of the problems.
  Instant wall{};
  std::string outage{};        // The report of a total outage, in the first poll after its end.
  bool follows_fault = false;  // Whether the last primary has handed over because of a fault.
};

// Returns why this node has become the primary, as a clause, if that was a failover. Returns ""
// after a planned switchover, and if the node had no primary before. `events` is the role history,
// oldest first, and `offer` the reason in the last offer of the lead, which is empty if planned.
std::string failover_reason(const std::deque<failover::RoleEvent>& events, std::string_view offer);

class AlertRules {
 public:
  static constexpr Milliseconds kInterval = 1min;    // The time between messages in a storm.
  static constexpr int kUrgentBurst = 3;             // The most urgent messages without a pause.
  static constexpr Milliseconds kUrgentDelay = 15s;  // The most that an urgent problem waits.
  static constexpr Milliseconds kQuietMax = 1min;    // The most that the end of a problem waits.
  static constexpr std::size_t kAlertsMax = 100;     // In a message; urgent alerts may exceed it.

  // Returns the message that is due, if any, without its id and cluster. Call it about twice a
  // second.
  std::optional<AlertMessage> poll(const AlertConfig& config, const AlertFacts& facts,
                                   const Problems& problems);

 private:
  // The subject is empty for a problem of many clients.
  using Key = std::pair<ProblemKind, std::string>;
  using Present = std::map<Key, Alert>;
  struct Announced {
    Alert alert;
    Instant gone_at = Instant::never();  // The steady time since which it has been absent.
  };

  bool take_turn(Instant now);
  void watch_pair(const AlertFacts& facts);
  void find_present(const AlertConfig& config, const AlertFacts& facts,
                    const std::vector<Problem>& open, Present& present) const;
  void watch_problems(const AlertConfig& config, const AlertFacts& facts, const Problems& problems);
  void add(Alert alert, const AlertFacts& facts, bool is_urgent);

  std::map<Key, Announced> announced_;      // By this node, or by its primary.
  bool led_ = false;                        // Whether this node led at the last poll.
  bool awaits_whole_ = false;               // A failover has been announced, but not its end.
  Instant whole_since_ = Instant::never();  // The steady time since which the pair is whole.
  Instant lost_at_ = Instant::never();
  bool has_announced_loss_ = false;
  AlertMessage next_;
  bool is_urgent_ = false;  // Whether `next_` has an urgent alert.
  Instant next_at_;         // The steady time from which a message that is not urgent may be sent.
  std::set<ProblemKind> warnings_;  // The kinds of the warnings of a loss in `next_`.
  std::map<ProblemKind, Instant> next_warning_at_;  // Like `next_at_`, for each of those kinds.
};

}  // namespace tandemq
