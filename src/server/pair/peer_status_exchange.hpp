// PeerStatusExchange: sends this node's version, clock, settings and readiness to its peer, and
// keeps those of the peer for `status`. It logs a warning if the clocks or the settings differ, or
// if both nodes have the virtual IP for longer than a switchover takes. Each warning is logged
// once, until its cause is gone.
// Owned by PairService; core thread.
#pragma once

#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "replication/protocol.hpp"
#include "server/pair/node_status.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// The clock offset that causes a warning. The primary's clock decides when data expire.
inline constexpr Milliseconds kClockOffsetWarning = 1s;

class PeerStatusExchange {
 public:
  struct Callbacks {
    std::function<std::optional<bool>()> has_vip;  // Returns nothing if that is not known.
    std::function<Readiness()> readiness;          // Returns this node's readiness.
    std::function<void(const Readiness&)> on_readiness;
    // Receives the peer's log time minus this node's, without correcting for network latency.
    std::function<void(Milliseconds ahead)> on_clock_offset;
    std::function<void(const std::string&)> warn;
    std::function<std::vector<Report>()> reports;  // Returns those that set_report() does not set.
    std::function<void(const Report&)> on_report;
  };

  explicit PeerStatusExchange(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

  // Makes the next frames_to_send() return this node's status. Called for a new link, and when the
  // status has changed.
  void resend();
  void execute(const failover::ReportRules&) { resend(); }
  // Sets the problems of this node's sinks, and sends them soon if they have changed.
  void set_sink_problems(const SinkProblems& ours);
  // Sets this node's report of this kind, and sends it soon if it has changed.
  void set_report(Report::Kind kind, const std::string& ours);
  // Returns the frames with this node's status if they are due: every 10 s, after resend(), and
  // when the virtual IP has come or gone. Otherwise returns none.
  std::vector<Frame> frames_to_send(Instant now);
  // Consumes a status frame from the peer `node` and returns true. Returns false for any other
  // frame.
  bool on_frame(const Frame& frame, const std::string& node, Instant now);

  // Returns the last NodeInfo from the peer, on any link; nothing before the first one.
  [[nodiscard]] const std::optional<NodeInfo>& last() const { return last_; }
  // Returns whether the peer has the virtual IP; nothing if that is not known.
  [[nodiscard]] std::optional<bool> peer_has_vip() const;
  // Returns the peer's wall clock minus this node's.
  [[nodiscard]] Milliseconds clock_offset() const { return clock_offset_; }
  // Returns why the peer could not serve clients, as it last reported; empty if it could.
  [[nodiscard]] const Blocker& blocker() const { return readiness_.blocker; }
  // Returns the problems of the peer's sinks, as it last reported them.
  [[nodiscard]] SinkProblems peer_sink_problems() const;
  // Returns the peer's report of this kind that came with its last Readiness, or "".
  [[nodiscard]] std::string peer_report(Report::Kind kind) const;
  // Returns whether the peer's last status came from the preview; false before any status.
  [[nodiscard]] bool peer_is_preview() const { return peer_is_preview_; }
  // Returns the keys of the settings that differ between the nodes.
  [[nodiscard]] std::vector<std::string> differences() const;
  // Returns whether the peer's vip.address has an address that is missing from `vip_address`.
  [[nodiscard]] bool has_other_vip(const std::string& vip_address) const;

 private:
  void check_clock(const std::string& node);
  void check_vip(Instant now);
  void on_readiness(const Readiness& readiness, const std::string& node, Instant now);

  const Callbacks callbacks_;
  Instant due_at_;
  std::optional<bool> sent_has_vip_;
  SinkProblems sink_problems_;
  std::map<Report::Kind, std::string> reports_;
  std::map<Report::Kind, std::string> arriving_reports_;  // The peer's, since its last Readiness.
  std::map<Report::Kind, std::string> peer_reports_;
  bool peer_is_preview_ = false;
  std::optional<NodeInfo> last_;
  std::string node_;  // The peer's node.id.
  Milliseconds clock_offset_{};
  Readiness readiness_;
  std::string logged_differences_;
  bool clock_offset_logged_ = false;
  Instant vip_on_both_since_ = Instant::never();
  bool vip_on_both_logged_ = false;
};

}  // namespace tandemq
