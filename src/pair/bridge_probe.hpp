// BridgeProbe: whether the standby of a pair reaches the other sites of the bridges, so that a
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

class BridgeProbe {
 public:
  using Steps = std::vector<BridgeProbes::Step>;
  using Reply = std::function<void(const Result<Steps>&)>;

  explicit BridgeProbe(const NodeParts& node) : node_(node) {}

  void schedule() { due_at_ = Instant{}; }  // The settings were read again.
  // The primary wants to know it now. `answered` gets the steps of all bridges.
  void request(Reply reply);
  void on_link_lost();  // The link was lost.
  // Returns the frames to send now. `follows` is true on the standby.
  std::vector<Frame> frames_to_send(bool is_standby);
  // False: the frame is about something else.
  bool on_frame(const Frame& frame);

  // Why the standby would not reach a site, a sentence for each step that failed.
  [[nodiscard]] std::vector<std::string> errors() const;

 private:
  void begin_next();
  void advance();
  void set_result(Steps steps);

  const NodeParts& node_;
  Instant due_at_;
  Instant compared_at_;                 // The bridges in force
  std::vector<BridgeSettings> probed_;  // with these.
  // Of a standby, while it tries.
  std::vector<BridgeSettings> remaining_;  // The last one is tried.
  std::unique_ptr<BridgeTester> probe_;    // Null: it does not.
  Steps steps_;
  std::uint64_t responds_to_ = 0;  // The question of the primary; 0: none.
  // Of the standby, whichever node it is.
  Steps result_;
  bool result_unsent_ = false;
  // Of a primary.
  std::uint64_t last_request_ = 0;  // Number of the last question.
  bool request_unsent_ = false;     // It has to be sent.
  Reply reply_;                     // Null: cancelled.
};

}  // namespace tandemq
