// PeerStatusExchange: what the other node says of itself, for the operator, and when this node says
// the same of itself. It logs clocks that are apart, a virtual address that both have for longer
// than a switchover takes, and settings that differ: each once, until it is in order again. It
// decides nothing. Owned by PairService; core thread.
#pragma once

#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "replication/protocol.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// The clock of the primary decides what expires.
inline constexpr Milliseconds kClockOffsetWarning = 1s;

// An entry of Readiness::settings with the text of vip.address.
inline constexpr const char* kVipEntry = "virtual addresses";

class PeerStatusExchange {
 public:
  struct Callbacks {
    std::function<std::optional<bool>()> has_vip;  // Nothing: not known.
    std::function<Readiness()> readiness;          // Of this node.
    // Adds the failover rules of this node, and reads those of the peer.
    std::function<void(Readiness&)> add_rules;
    std::function<void(const Readiness&)> on_rules;
    // So much the time of the peer's log is ahead of ours, give or take the way.
    std::function<void(Milliseconds ahead)> on_clock_offset;
    std::function<void(const std::string&)> warn;
    // Of the web console: what the other node has to know, and what it says.
    std::function<ConsoleUpdate()> console;
    std::function<void(const ConsoleUpdate&)> on_console;
    std::function<DoctorFindings()> findings;
    std::function<void(const DoctorFindings&)> on_findings;
  };

  explicit PeerStatusExchange(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

  // On a new link, or because it has changed: all is said again.
  void resend();
  void execute(const failover::ReportRules&) { resend(); }
  // Returns the frames to send now: every 10 s, and when the virtual IP has come or gone.
  std::vector<Frame> frames_to_send(Instant now);
  // False: the frame is about something else.
  bool on_frame(const Frame& frame, const std::string& node, Instant now);

  // The last one, of whatever link; nothing: it has said nothing yet.
  [[nodiscard]] const std::optional<NodeInfo>& last() const { return last_; }
  // Whether it has the virtual address; nothing: not known.
  [[nodiscard]] std::optional<bool> peer_has_vip() const;
  // So much is its clock ahead of ours.
  [[nodiscard]] Milliseconds clock_offset() const { return clock_offset_; }
  // Returns the last blocker that the peer has sent; see failover::blocker_of().
  [[nodiscard]] const std::string& blocker() const { return readiness_.blocker; }
  // The keys of settings that are not alike on both nodes.
  [[nodiscard]] std::vector<std::string> differences() const;
  // Whether the peer has reported a virtual address that is not in this vip.address.
  [[nodiscard]] bool has_other_vip(const std::string& vip_address) const;

 private:
  void check_clock(const std::string& node);
  void check_vip(Instant now);
  void on_readiness(const Readiness& readiness, const std::string& node, Instant now);

  const Callbacks callbacks_;
  Instant due_at_;
  std::optional<bool> sent_has_vip_;
  std::optional<NodeInfo> last_;
  std::string node_;  // Its name.
  Milliseconds clock_offset_{};
  Readiness readiness_;
  std::string logged_differences_;
  bool clock_offset_logged_ = false;
  Instant vip_on_both_since_ = Instant::never();
  bool vip_on_both_logged_ = false;  // It has been logged.
};

}  // namespace tandemq
