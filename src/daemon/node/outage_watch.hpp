// OutageWatch decides when no node has served clients, why, and which clients have not returned.
// An outage begins at the last sign of service that this node knows of: its own last tick as the
// primary, or the last frame from its primary. This *mark* survives the process. The outage ends
// with the first client or, if none comes soon, when this node was ready for one.
// Pure; owned by OutageService; core thread. All times are log time.
#pragma once

#include "base/json.hpp"
#include "base/time.hpp"
#include "broker/telemetry/roster.hpp"
#include "storage/timeline/entry.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

// The numbers are stored. Of two explanations for the same loss of a primary, the later one holds.
enum class OutageCause : std::uint8_t {
  unknown,  // In a mark: the service had not ended.
  silence,  // The primary sent nothing more, and did not close the link.
  closed,   // The primary closed the link without a farewell.
  crash,
  reboot,
  hang,
  step_down,
  stop,
  network,  // The primary handed over, because clients could not reach it.
  disk,     // The primary handed over because of its disk.
  switchover,
  count,
};

struct ServiceMark {
  Instant at{};  // Zero if no service is known.
  OutageCause cause = OutageCause::unknown;
  bool is_own = false;  // Whether this node was the one that served.
};

class OutageWatch {
 public:
  static constexpr Milliseconds kTick = 200ms;
  static constexpr Milliseconds kHangMin = 1500ms;  // The shortest pause that is reported.
  // The time within which a primary learns that its standby has taken over during a pause.
  static constexpr Milliseconds kHangSettles = 2s;
  static constexpr Milliseconds kFirstClientWait = 3s;
  static constexpr Milliseconds kReturnWait = 30s;  // A client that takes longer is missing.
  static constexpr Milliseconds kAlertMin = 5s;     // A shorter restart or pause sends no alert.

  // The circumstances in which this node becomes the primary.
  struct Lead {
    std::uint64_t term = 0;
    bool has_peer = false;
    OutageCause offer = OutageCause::unknown;  // The reason, if the primary has handed over.
    Milliseconds noticed_after{};              // The time that the primary took to see that fault.
    bool is_unproven = false;  // The other node may have served unseen, as before a promotion.
    std::string node{};        // The name of this node. Reports are read on both nodes.
    std::string peer{};        // The name of the other node; empty before the first connection.
  };
  struct Outage {
    Instant at{};
    Milliseconds length{};
    std::string text{};  // For example "no service for 0.23 s; 260 of 290 clients back so far".
  };

  // `mark` is the last one of the previous process, and `exit` is how that process has ended.
  OutageWatch(ServiceMark mark, OutageCause exit);

  // Begins a run of the node. The time since the last run is no hang.
  void begin_run(Instant now) { ticked_at_ = now; }
  // Notes that the core thread runs. Call it at least every kTick, in either role.
  void tick(Instant now);

  // ---- While this node does not lead.
  // Notes the last frame of a primary, and what has become of the link since.
  void hear_primary(Instant at, OutageCause loss);
  void apply_roster(ByteView changes, Instant now);
  // Forgets the mark and the clients, so that the next lead ends no outage.
  void forget_service();

  // ---- While this node leads.
  void begin_lead(const Lead& lead, Instant now);
  void note_unreachable(Instant now);  // Notes that clients cannot reach this node yet.
  void note_set_aside(std::uint64_t messages, Instant now);
  void end_lead(OutageCause cause, Instant now);

  [[nodiscard]] Roster& roster() { return roster_; }
  // Returns whether this node leads, but the outage has not ended yet.
  [[nodiscard]] bool awaits_service() const { return phase_ == Phase::resumes; }
  [[nodiscard]] const ServiceMark& mark() const { return mark_; }
  // Returns the last outage that this process has ended.
  [[nodiscard]] std::optional<Outage> last() const;
  // Returns the detail of the problem clients_missing, or "".
  [[nodiscard]] std::string problem() const;
  // Returns the new entries. Those without a subject are about this node.
  std::vector<timeline::Entry> take_entries() { return std::exchange(entries_, {}); }
  // Returns, once, the report of an outage that needs an alert of its own; otherwise "".
  std::string take_alert() { return std::exchange(alert_, {}); }

 private:
  enum class Phase : std::uint8_t { follows, resumes, awaits_clients, serves };

  void note_hang(Instant since, Instant now);
  void resume(Instant now);
  void end_outage(Instant at);
  void call_clients(Instant now);
  void report_clients(const char* code, const std::string& remark, Instant now);
  void add(Instant at, const char* code, std::string text, Json fields);
  [[nodiscard]] std::size_t clients_back() const;

  Roster roster_;
  ServiceMark mark_;
  Phase phase_ = Phase::follows;
  Instant ticked_at_;
  Instant heard_at_;               // The last argument of hear_primary().
  bool has_restarted_ = true;      // Whether mark_ is that of the previous process.
  bool has_rebooted_ = false;      // Whether the last seconds of that mark may have been lost.
  bool has_fresh_roster_ = false;  // Whether the current primary has sent its roster.
  Instant roster_at_;              // The arrival of its last change.
  Lead lead_;
  Instant ready_at_;
  bool has_hung_ = false;       // Whether the outage is a pause within this lead.
  bool knows_clients_ = false;  // Whether the roster was known when the outage ended.
  std::optional<Outage> last_;  // Its text lacks the clients.
  std::size_t before_ = 0;      // The clients that were connected before that outage.
  std::size_t given_up_ = 0;    // Those of them that did not return within kReturnWait.
  std::size_t awaited_ = 0;     // Those of them that may still return in time.
  std::uint64_t set_aside_ = 0;
  std::vector<timeline::Entry> entries_;
  std::string alert_;
};

}  // namespace tandemq
