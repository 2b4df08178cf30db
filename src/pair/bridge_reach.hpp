// BridgeReach: whether the standby of a pair reaches the other sites of the bridges, so that a
// missing file or a firewall is known before a failover. The standby tries each hour, after its
// settings were read again, and when the primary asks: as far as TLS, without a login.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "bridge/bridge_settings.hpp"
#include "bridge/bridge_tester.hpp"
#include "pair/node_parts.hpp"
#include "replication/protocol.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {

class BridgeReach {
 public:
  using Steps = std::vector<BridgeProbes::Step>;
  using Answered = std::function<void(const Result<Steps>&)>;

  explicit BridgeReach(const NodeParts& node) : node_(node) {}

  void renew() { due_at_ = Instant{}; }  // The settings were read again.
  // The primary wants to know it now. `answered` gets the steps of all bridges.
  void ask(Answered answered);
  void reset();  // The link was lost.
  // Returns the frames to send now. `follows` is true on the standby.
  std::vector<Frame> due(bool follows);
  // False: the frame is about something else.
  bool take(const Frame& frame);

  // Why the standby would not reach a site, a sentence for each step that failed.
  [[nodiscard]] std::vector<std::string> troubles() const;

 private:
  void begin_next();
  void go_on();
  void keep(Steps steps);

  const NodeParts& node_;
  Instant due_at_;
  Instant compared_at_;                // The bridges in force
  std::vector<BridgeSettings> tried_;  // with these.
  // Of a standby, while it tries.
  std::vector<BridgeSettings> left_;     // The last one is tried.
  std::unique_ptr<BridgeTester> trial_;  // Null: it does not.
  Steps found_;
  std::uint64_t answers_ = 0;  // The question of the primary; 0: none.
  // Of the standby, whichever node it is.
  Steps known_;
  bool unsent_ = false;
  // Of a primary.
  std::uint64_t asked_ = 0;  // Number of the last question.
  bool asks_ = false;        // It has to be sent.
  Answered answered_;        // Null: cancelled.
};

}  // namespace tandemq
